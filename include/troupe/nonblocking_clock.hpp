// A replacement for CAF's clock, which can deadlock.
//
// CAF's clock thread takes its work from a queue of 63 entries, and every actor that terminates adds one. When that
// thread drops a delayed message that holds the last handles of actors, it can wait for room in its own queue forever.
#pragma once

#include <caf/fwd.hpp>

namespace troupe {

/// Gives the actor system a clock on which no thread waits. client_system_config and node_system_config call it; call
/// it for any other configuration whose system runs clients or a node.
///
/// "scheduler.policy" and the other scheduler options still apply, whenever they are set. It has no effect on a
/// configuration that loads a scheduler module of its own.
void use_nonblocking_clock(caf::actor_system_config& config);

} // namespace troupe
