// Turns a node's parts and options into its actors: node_metadata.cpp for all nodes, node_broker.cpp for brokers.
#pragma once

#include "actors/broker/broker.hpp"
#include "actors/interface/own_thread.hpp"
#include "actors/kafka/server/connection_limits.hpp"
#include "actors/node/node_parts.hpp"
#include "actors/peer/peer_settings.hpp"
#include "actors/supervision/supervisor.hpp"
#include "runtime/worker/placement/report.hpp"

namespace troupe {

/// What the actors of a node share. It survives a restart of all of them.
struct node_shared {
  peer::welcome_ptr welcome = std::make_shared<peer::welcome>();
  peer::peer_metrics_ptr peer_metrics = std::make_shared<peer::peer_metrics>();
  broker_lease_ptr lease = std::make_shared<broker_lease>();
  lost_peers_ptr lost = std::make_shared<lost_peers>();
  std::shared_ptr<kafka::byte_budget> budget = std::make_shared<kafka::byte_budget>();
  coordinator_metrics_ptr group_metrics = std::make_shared<coordinator_metrics>();
  std::shared_ptr<transaction_metrics> transactions = std::make_shared<transaction_metrics>();
  std::shared_ptr<share_metrics> shares = std::make_shared<share_metrics>();
  std::shared_ptr<kafka::kafka_metrics> kafka_metrics = std::make_shared<kafka::kafka_metrics>();
  std::shared_ptr<worker::worker_board> workers = std::make_shared<worker::worker_board>();
  std::shared_ptr<kafka::connection_limits> connection_limits = std::make_shared<kafka::connection_limits>();
};

/// The actors that connect one incarnation of a node to its cluster.
struct metadata_actors {
  peer_incarnation incarnation;
  peer_gate_actor gate; ///< null on a standalone node
  metadata_cache_actor cache;
  raft_driver_actor driver;
  controller_actor controller;
  caf::actor native_listener{};
};

/// Updates the data directory's meta file. Only one actor may use it: the broker, or the root of a node without one.
class meta_file_writer {
public:
  meta_file_writer(std::shared_ptr<const node_parts> parts, peer_gate_actor gate)
      : parts_(std::move(parts)), gate_(std::move(gate)) {}

  result<void> join(const std::string& cluster_id, metadata::broker_epoch epoch = {});
  void store_level(metadata::metadata_level level);

private:
  std::shared_ptr<const node_parts> parts_;
  peer_gate_actor gate_;
  metadata::metadata_level stored_level_ = metadata::metadata_level::initial;
};

/// Spawns an actor that blocks on the disk and holds the directory's lock.
template <class F, class... Ts>
auto spawn_for_disk(caf::actor_system& system, bool own_thread, std::shared_ptr<storage::file_lock> lock, F behavior,
                    Ts... arguments) {
  return with_lock(std::move(lock), spawn_on_thread(system, own_thread, behavior, std::move(arguments)...));
}

/// How long each stage of a shutdown may take.
inline std::chrono::milliseconds stage_timeout_of(const config::node_options& options) {
  return std::chrono::milliseconds{options.shutdown_timeout_ms / 4};
}

/// Starts them under `root`. Fails if the peer listener cannot be opened.
result<metadata_actors> start_metadata_actors(caf::actor_system& system, supervision::supervisor& root,
                                              const node_parts& parts, const node_shared& shared);

/// Logs which other nodes this one needs to become ready.
void log_awaited_nodes(const node_parts& parts);

/// Why the other nodes will never admit this one; empty if they still may.
std::string admission_error(const node_parts& parts, const peer::welcome& welcome);

broker_plan broker_plan_of(caf::actor_system& system, const std::shared_ptr<const node_parts>& parts,
                           const node_shared& shared, const metadata_actors& cluster);

supervision::child_options worker_child_of(caf::actor_system& system, const node_parts& parts,
                                           const node_shared& shared, const metadata_actors& cluster);

void add_automatic_configs(const node_parts& parts, kafka::session_options& to);

} // namespace troupe
