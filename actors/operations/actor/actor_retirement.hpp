// Lets an actor finish its work outside the cluster before it is deleted.
#pragma once

#include "actors/admin_client/actor_admin.hpp"

namespace troupe::operations {

/// Does nothing unless the actor's type has retire(). Otherwise it waits until each instance has run that, and leaves
/// the actor paused. After an error, the actor continues as before.
result<void> retire_actor(admin_client& admin, const std::string& name);

/// Continues the error of retire_actor().
std::string forced_deletion_hint(const std::string& name);

} // namespace troupe::operations
