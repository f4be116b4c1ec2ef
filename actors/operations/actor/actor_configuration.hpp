// Stores a new or changed definition of an actor.
#pragma once

#include <troupe/admin.hpp>

namespace troupe::operations {

/// If the actor stops at gaps, this also records where each new input ends; see runtime/metadata/input_ends.hpp.
result<void> configure_actor(admin_client& admin, const std::string& name, admin_client::config_changes changes);

} // namespace troupe::operations
