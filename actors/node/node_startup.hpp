// The steps of a node's start that come before recovery, and so before its supervisor exists.
#pragma once

#include "actors/node/node_parts.hpp"
#include "config/node/admin_listener.hpp"

namespace troupe {

/// Holds the admin listener during the first recovery. Stops it unless a supervisor takes it.
class admin_handover {
public:
  explicit admin_handover(caf::actor listener) : listener_(std::move(listener)) {}
  ~admin_handover();
  admin_handover(const admin_handover&) = delete;
  admin_handover& operator=(const admin_handover&) = delete;

  caf::actor take() { return std::exchange(listener_, nullptr); }

private:
  caf::actor listener_;
};

/// Spawns the admin listener. It opens its port when it receives admin::open_admin_listener.
result<caf::actor> spawn_admin_listener(caf::actor_system& system, const node_parts& parts,
                                        const config::admin_address& where);

/// open_node() for a node with real sockets. Before recovery it divides the file descriptors, chooses the ports that
/// are configured as 0, and opens the admin listener. Blocks: do not call it from an actor.
result<node_parts> prepare_node(caf::actor_system& system, config::node_options options, node_ports ports);

} // namespace troupe
