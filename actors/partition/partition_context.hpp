// What a partition actor knows about its node, its topic and its assignment.
#pragma once

#include "actors/interface/broker_lease.hpp"
#include "actors/interface/lost_peers.hpp"
#include "actors/partition/catch_up_window.hpp"
#include "actors/partition/event_summary.hpp"
#include "actors/partition/replication_quota.hpp"
#include "actors/storage/cache_budget.hpp"
#include "actors/storage/disk_messages.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/metadata/tier_state.hpp"
#include "runtime/metrics/corruption_table.hpp"
#include "runtime/metrics/partition_table.hpp"
#include "runtime/storage/fs/watched_disk.hpp"
#include "runtime/storage/log/partition_log.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace troupe {

class cached_topics;
class schema_id_source;
struct mirror_request;
struct tier_service;
namespace memory {
class producer_pool;
}

/// What a partition needs of its node.
struct partition_environment {
  disk_actor disk;
  flusher_actor flusher;
  reader_actor reader;
  const clock_port* clock = nullptr; ///< outlives every actor
  std::shared_ptr<cache_budget> cache;
  std::shared_ptr<replication_quotas> quotas = std::make_shared<replication_quotas>();
  std::shared_ptr<catch_up_window> catching_up = std::make_shared<catch_up_window>();
  /// Of replicas that throttle themselves: they keep their share while they rest, and only each other waiting.
  std::shared_ptr<catch_up_window> catching_up_slowly = std::make_shared<catch_up_window>();
  node_id self;
  peer_gate_actor gate;                      ///< null: the node has no peers
  lost_peers_ptr lost;                       ///< null: nobody asks
  std::shared_ptr<const broker_lease> lease; ///< null: nobody else could lead what it leads
  std::int64_t lag_max_ms = 30'000;          ///< replica.lag.time.max.ms
  storage::log_options log; ///< what no topic says for itself: when to flush, how long producers are remembered
  transaction_router_actor transactions = {}; ///< null: transactional batches are refused
  std::shared_ptr<event_summary> events = std::make_shared<event_summary>();
  std::shared_ptr<metrics::corruption_table> corruption = std::make_shared<metrics::corruption_table>();
  std::shared_ptr<cached_topics> cached = {};                ///< null: no topic uses write caching
  std::shared_ptr<const tier_service> tier = {};             ///< null: the node has no object store
  std::shared_ptr<const storage::watched_disk> watched = {}; ///< the disk of its data directory; may be null
  std::shared_ptr<schema_id_source> schemas = {};            ///< null unless the built-in schema registry is on
  /// Records that in-sync followers have been sent ahead of their fetches, and have not acknowledged.
  std::shared_ptr<catch_up_window> streaming = std::make_shared<catch_up_window>();
  std::shared_ptr<memory::producer_pool> producers = {}; ///< null: their number has no limit
};

/// Written only by the partition actor. Its components hold a const reference.
struct partition_context {
  explicit partition_context(partition_internal::pointer actor) : self(actor) {}

  partition_internal::pointer self;
  partition_environment environment;
  topic_partition name;
  std::string topic_name;
  caf::actor_addr manager;
  metadata::topic_options options;
  partition_role role;
  std::vector<node_id> connected; ///< of the nodes with other replicas
  metrics::partition_counters_ptr counters;

  /// "orders-3", for the node's log.
  std::string label() const { return topic_name + '-' + std::to_string(name.partition.value()); }
  void log_event(partition_event event, const std::string& text) const {
    environment.events->log(event, topic_name, name.partition.value(), text);
  }

  timestamp_ms wall() const { return environment.clock->wall(); }
  timestamp_ms expiry_wall() const { return environment.clock->expiry_wall(); }
  timestamp_ms latest_wall() const { return environment.clock->latest_wall(); }
  std::int64_t now_ns() const { return environment.clock->monotonic_ns(); }
  std::int64_t now_ms() const { return now_ns() / ns_per_ms; }

  bool is_replicated() const { return role.state.replicas.size() > 1; }
  bool is_replica() const { return std::ranges::count(role.state.replicas, environment.self) > 0; }
  bool expires_markers() const { return options.cleanup_compact; }
  const metadata::tier_state& tier() const { return *role.state.tier; }
  metadata::tier_kind wanted_tier() const;
  /// Whether the metadata decide where the log starts, or are about to.
  bool is_tiered() const { return options.remote_storage || tier().is_tiered(); }
  /// Whether they already do.
  bool has_committed_start() const { return tier().is_tiered(); }
  /// No replica of a tiered partition removes the records from here on.
  offset local_start_max() const {
    return tier().is_tiered() ? std::max(tier().start, role.state.local_start) : offset{INT64_MAX};
  }
  /// Whether replicas may acknowledge records that a crash would lose.
  bool acknowledges_unsynced() const { return options.write_caching; }
  /// Empty, unless only a coordinator may append to this topic.
  std::string_view why_reserved() const;
  bool is_disk_filling() const { return environment.watched && environment.watched->is_filling(); }
  bool is_connected(node_id node) const { return std::ranges::count(connected, node) > 0; }

  /// Whether `replicas`, the value of a *.replication.throttled.replicas option, lists the replica on `node`.
  bool throttles(const std::string& replicas, node_id node) const {
    return !replicas.empty() && metadata::lists_replica(replicas, name.partition, node);
  }
  bool throttles_leader() const { return throttles(options.leader_throttled_replicas, environment.self); }
  bool throttles_follower() const { return throttles(options.follower_throttled_replicas, environment.self); }
  /// Whether the balancer is adding the replica on `node`.
  bool throttles_move(node_id node) const {
    return is_automatic(role.state.cause) && std::ranges::count(role.state.adding, node) > 0;
  }

  template <class Message>
  void send_to_replica(node_id to, const Message& message, std::vector<bytes> batches = {}) const {
    self->send(environment.gate,
               peer_send{to, peer_service::replication, replication::encode(message), std::move(batches)});
  }
};

/// `options` with what the topic says in its place.
storage::log_options log_options_of(const metadata::topic_options& topic, storage::log_options options);

/// The request_tag::part of the reads whose replies come back to the partition.
enum class own_read : std::uint8_t { transactions, upload, backup };

/// Compares the leader epoch of a request, which is optional, with the replica's.
inline errc check_leader_epoch(leader_epoch asked, leader_epoch own) {
  if (asked == no_leader_epoch || asked == own)
    return errc::none;
  return asked < own ? errc::fenced_leader_epoch : errc::unknown_leader_epoch;
}

} // namespace troupe
