// The schema registry that a cluster's brokers name.
#pragma once

#include "actors/worker/handler/registry_link.hpp"

#include <troupe/cluster_access.hpp>

namespace troupe::detail {

/// Asks a broker only when a codec needs the registry. `login` goes only to the built-in one. Records keep the link, so
/// it does not keep the cluster.
std::shared_ptr<registry_link> registry_named_by(std::weak_ptr<const cluster_access> cluster,
                                                 security::client_security login = {});

} // namespace troupe::detail
