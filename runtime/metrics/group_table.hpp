// The lag, state and rebalances of the groups that a node coordinates, in a bounded number of series.
#pragma once

#include "runtime/metrics/registry.hpp"

#include <map>
#include <string>

namespace troupe::metrics {

/// A group's position, summed over the partitions of one topic.
struct topic_lag {
  std::int64_t lag = 0;
  std::int64_t max_lag = 0; ///< of one partition
  std::int64_t committed = 0;

  // Only share groups have these. The last three count since the group's offsets were last reset.
  std::int64_t fresh = 0;     ///< the part of the lag that has had no failed delivery
  std::int64_t waiting = 0;   ///< the part that waits for a retry
  std::int64_t failed = 0;    ///< rejected, or delivered too often
  std::int64_t discarded = 0; ///< of those, without a dead letter
  std::int64_t lost = 0;      ///< deleted from the log before they were finished

  void add(const topic_lag& other) noexcept;
};

struct group_sample {
  std::string type{};  ///< "classic", "consumer", "share"
  std::string state{}; ///< "Stable", "Empty", ...
  std::map<std::string, topic_lag> topics{};
};

struct group_samples {
  std::map<std::string, group_sample> groups{};
  std::size_t unknown_partitions = 0; ///< left out of the lag because their end offset is unknown
  std::int64_t taken_ms = 0;          ///< since 1970
};

/// Thread-safe. Groups with members get labels first, then those that have one already. The rest share "_other".
class group_table {
public:
  /// The pairs of group and topic are limited to this many times the group limit.
  static constexpr std::size_t topics_per_group = 10;
  static constexpr std::size_t label_max_bytes = 255;

  /// Shows from the next publish().
  void count_rebalance(const std::string& group);
  /// Replaces the previous samples. At most `groups_max` groups get a label.
  void publish(group_samples samples, std::size_t groups_max);
  void collect(sink& to) const;

private:
  void move_rebalances();

  mutable std::mutex mutex_;
  group_samples shown_;
  std::map<std::string, std::uint64_t> rebalances_; ///< by label
  std::map<std::string, std::uint64_t> new_rebalances_;
};

} // namespace troupe::metrics
