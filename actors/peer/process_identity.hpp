// CAF identifies a process by its machine's network cards and its PID. Containers that share a network and are each
// PID 1 would get the same identity and could not connect, and a restarted one would pass for its predecessor.
#pragma once

#include <caf/fwd.hpp>

namespace troupe::peer {

/// Gives the actor system a random CAF node id, of the usual format.
void use_random_identity(caf::actor_system_config& config);

} // namespace troupe::peer
