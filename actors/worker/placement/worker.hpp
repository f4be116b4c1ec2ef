// The worker of a node: runs the actors of the metadata whose type this program has, and exchanges reports with the
// other nodes' workers. finish_work stops it in order.
#pragma once

#include "actors/interface/metadata_messages.hpp"
#include "actors/interface/peer_messages.hpp"
#include "actors/supervision/supervision_log.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/worker/placement/report.hpp"
#include "runtime/worker/state/state_backend.hpp"

#include <troupe/application.hpp>
#include <troupe/cluster_access.hpp>

#include <set>

namespace troupe::metadata {
class topic_defaults;
}

namespace troupe::worker {

struct worker_settings {
  node_id node;
  std::string name;
  bool is_broker = true;
  application types;
  metadata_cache_actor cache;
  peer_gate_actor gate; ///< null on a standalone node
  /// Connects as an actor's principal, which may be empty, or without one as the node itself.
  std::function<std::shared_ptr<const cluster_access>(const std::optional<std::string>& principal)> connect;
  std::shared_ptr<worker_board> board;
  supervision_log_ptr log;
  bool has_own_threads = true;
  std::int64_t session_timeout_ms = 0;
  std::int64_t stop_timeout_ms = 0;
  std::vector<node_id> voters; ///< as configured
  std::shared_ptr<state_backends> backends;
  /// For an actor's principal, which may be empty.
  std::function<std::shared_ptr<troupe::detail::registry_link>(const std::string& principal)> schemas;
  std::vector<std::string> own_types{}; ///< those of `types` that the program has added
  std::set<std::string> builtin_types{};
  /// Why a built-in type must not start this actor, or nothing.
  std::function<std::string(const metadata::actor_definition&)> check_builtin{};
  std::shared_ptr<const metadata::topic_defaults> topic_defaults{}; ///< null: the limits of topics are unknown
  /// Of an actor of a built-in type, also of one that this node does not run.
  std::function<std::optional<handler_traits>(const metadata::actor_definition&)> builtin_traits{};
  std::string program_version{};     ///< see application::set_version()
  std::int32_t history_replicas = 1; ///< of the topic with the actors' definitions
};

caf::actor spawn_worker(caf::actor_system& system, worker_settings settings);

} // namespace troupe::worker
