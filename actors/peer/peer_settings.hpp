// How a node talks to the others of its cluster, and the one call that starts it.
#pragma once

#include "actors/peer/peer_metrics.hpp"
#include "actors/peer/tls.hpp"
#include "actors/peer/welcome.hpp"
#include "actors/supervision/supervision_log.hpp"

#include <string>

namespace troupe::metrics {
class warning_board;
}

namespace troupe::peer {

struct peer_timeouts {
  std::int64_t heartbeat_ms = 200;
  std::int64_t silence_ms = 1'000;  ///< after which a connection is cut
  std::int64_t connect_ms = 1'000;  ///< TCP
  std::int64_t greeting_ms = 1'000; ///< TLS and the greeting; again for the link's hello
  std::int64_t retry_first_ms = 20; ///< between attempts to connect, doubled each time
  std::int64_t retry_last_ms = 500;
  std::int64_t steady_ms = 50; ///< where a connection ends that lasted for so long, the next attempt comes at once
  std::int64_t stop_ms = 500;  ///< for what is on its way when the node stops
};

struct peer_settings {
  node_id self;
  peer_incarnation incarnation; ///< random for each process
  std::string cluster_id;       ///< empty: not known yet
  std::string host = "127.0.0.1";
  std::uint16_t port = 0; ///< 0: the system chooses
  /// Without, nodes talk on loopback addresses only.
  tls_files tls;
  peer_timeouts timeouts;
  peer_metrics_ptr metrics = std::make_shared<peer_metrics>();
  welcome_ptr welcome = std::make_shared<peer::welcome>(); ///< filled in
  std::size_t handshakes_max = SIZE_MAX; ///< file descriptors for incoming connections that have not been identified
  supervision_log_ptr supervision{};     ///< records the restarts of links; may be null
  peer_versions versions{};
  std::shared_ptr<metrics::warning_board> warnings{}; ///< of bad links and failing lookups; may be null
  bool allows_plaintext = false;                      ///< also beyond loopback
  std::size_t connections = 1;                        ///< to each peer, unless the peer wants fewer
  std::string expected_cluster{};                     ///< while `cluster_id` is empty: what it has to begin with
};

/// INTERNAL to whoever starts the gate: this node has learnt which cluster it belongs to. Those of others are cut off.
struct cluster_known {
  std::string cluster_id;
};

using started_gate_actor = peer_gate_actor::extend<caf::reacts_to<cluster_known>>;

struct started_peers {
  started_gate_actor gate; ///< what a node's actors are given as their peer_gate_actor
  std::uint16_t port;      ///< where it listens
};

/// Listens, and starts the gate. An error is one sentence, and says what to do about it. The gate is told to end by an
/// exit message, ends its links in order, and is gone within `timeouts.stop_ms` or little more; if it dies, its links
/// die with it, and it can be started again.
result<started_peers> start_peers(caf::actor_system& system, peer_settings settings);

} // namespace troupe::peer

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::peer::cluster_known)
