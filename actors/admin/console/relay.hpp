// Fetches statistics pages from any node over the peer links, so that one console shows the whole cluster. Every node
// runs a relay, even with its admin listener off. The node that serves the user has authorized the request.
//
//   head = is_response:u8 id:u64      body = an HTTP request target, or the page's JSON
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/interface/broker_view.hpp"
#include "actors/interface/peer_messages.hpp"

#include <map>
#include <optional>

namespace troupe::admin {

/// The actors through which the console reaches the cluster.
struct console_backend {
  caf::actor native_listener;
  caf::actor relay;
};

/// `gate` is null on a standalone node. As a view_source, the relay sends each subscriber the current metadata once.
caf::actor spawn_admin_relay(caf::actor_system& system, const admin_environment& environment,
                             const peer_gate_actor& gate, const metadata_cache_actor& cache);

using pages_by_node = std::map<node_id, result<std::string>>;

/// The page of `only`, or else of this node and all connected ones. Blocks for up to two seconds.
pages_by_node fetch_pages(const caf::actor& relay, const std::string& target, std::optional<node_id> only = {});

} // namespace troupe::admin
