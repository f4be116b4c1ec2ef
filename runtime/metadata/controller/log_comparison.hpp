// Chooses the leader of a partition of which no available replica is sure to have every record. Brokers repeat their
// reports, so a new active controller only starts the wait again.
#pragma once

#include "runtime/metadata/best_log.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/controller/partition_change.hpp"

#include <map>

namespace troupe::metadata {

class log_comparison {
public:
  /// What is known of the replicas of a partition without a leader.
  struct tally {
    std::map<node_id, log_rank> logs{}; ///< of those that can lead
    std::size_t silent = 0;             ///< can lead, and have not reported yet
    std::size_t absent = 0;             ///< their brokers are registered, but not ready
    std::int64_t waited_ms = 0;
    std::int64_t silence_ms = INT64_MAX; ///< the shortest among the silent ones

    /// After all in-sync replicas have lost their write caches; no_leader if none of them has returned.
    node_id longest_unsynced(const partition& state) const;
    /// For an unclean election; no_leader without any log.
    node_id best(const partition& state) const;
  };

  void note(const broker& from, const report_logs::item& log, std::int64_t now_ms);
  tally count(const topic_partition& name, const metadata_image& image, const broker_standing& brokers,
              std::int64_t now_ms);
  /// Forgets the partitions that do not wait any more.
  void prune(const metadata_image& image);

private:
  struct reported_log {
    broker_epoch reporter;
    log_rank rank;
  };
  struct contest {
    leader_epoch epoch;
    std::int64_t since_ms = 0;
    std::map<node_id, reported_log> logs = {};
    std::map<broker_epoch, std::int64_t> silent_since_ms = {};
  };

  std::map<topic_partition, contest> contests_;
};

} // namespace troupe::metadata
