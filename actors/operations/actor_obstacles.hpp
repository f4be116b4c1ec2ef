// What keeps an actor from working, for `actor describe`, `actor wait` and the console.
#pragma once

#include "actors/admin_client/actor_admin.hpp"

namespace troupe::operations {

/// "the disk of node 1 is full", or nothing without a node.
std::string full_disks_text(const std::vector<std::int32_t>& nodes);
/// The same for the brokers of a cluster. It is also empty if they cannot be described.
std::string describe_full_disks(admin_client& admin);

/// Names the unfinished restore that keeps the actor stopped. Empty if there is none, or the client cannot see it.
std::string describe_restore_hold(admin_client& admin, const metadata::actor_definition& actor);

/// The actor's problems as `troupe status` names them, and `full_disks` unless that is empty or the actor is paused.
/// Its own status cannot name those: its writes are retried, and its commits only find no coordinator.
std::vector<std::string> actor_obstacles(const metadata::actor_definition& actor,
                                         const std::vector<worker::node_report>& workers,
                                         const std::string& full_disks);

} // namespace troupe::operations
