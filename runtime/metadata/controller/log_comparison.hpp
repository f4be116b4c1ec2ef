// Chooses the leader of a partition whose in-sync replicas have all lost their write caches: the longest log among the
// replicas that return in time. Brokers repeat their reports, so a new active controller only starts the wait again.
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/controller/partition_change.hpp"

#include <map>

namespace troupe::metadata {

class log_comparison {
public:
  /// Notes the log of a partition for which awaits_longest_log() holds, and returns the replica to elect now, or
  /// no_leader.
  node_id take(const broker& from, const report_logs::item& log, const metadata_image& image,
               const broker_standing& brokers, std::int64_t now_ms, std::int64_t timeout_ms);
  /// Forgets the partitions that do not wait any more.
  void prune(const metadata_image& image);

private:
  struct reported_log {
    broker_epoch reporter;
    leader_epoch last_epoch;
    offset end;
  };
  struct contest {
    leader_epoch epoch;
    std::int64_t since_ms = 0;
    std::map<node_id, reported_log> logs = {};
  };

  std::map<topic_partition, contest> contests_;
};

} // namespace troupe::metadata
