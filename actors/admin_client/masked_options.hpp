// Gets back the options that a listing of actors has masked: see runtime/metadata/actor_secrets.hpp.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <troupe/admin.hpp>

namespace troupe::admin_requests {

/// For a command that copies a definition. If that has secrets, it needs Alter on the cluster.
result<void> unmask_options(admin_client& admin, metadata::actor_definition& listed);

/// For a comparison: unmasks the options that have the same value as in `known`. The others stay masked, so they
/// differ.
result<void> unmask_known_options(admin_client& admin, metadata::actor_definition& listed,
                                  const metadata::actor_definition& known);

} // namespace troupe::admin_requests
