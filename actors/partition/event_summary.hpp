// Keeps the node's log readable when the same thing happens to many partitions at once, as after a failover.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace troupe {

enum class partition_event : std::uint8_t {
  truncated,
  truncated_fully,
  copy_restarted,
  replica_removed,
  follower_lost_records,
  invalid_response,
  led_unsynced,
  tier_failed,
  resumed_from_store,
  records_deleted,
  compacted,
};

/// Shared by the partitions of a node. Safe from any thread.
class event_summary {
public:
  /// For each kind of event, between two summaries.
  static constexpr std::size_t detailed_max = 5;
  static constexpr std::size_t named_topics_max = 10;

  /// Logs "partition TOPIC-PARTITION: `text`". Beyond detailed_max, it does so at level debug and counts the event.
  void log(partition_event event, const std::string& topic, std::int32_t partition, const std::string& text);
  /// Logs one line for each kind of event that was counted, and returns those lines.
  std::vector<std::string> flush();

private:
  struct tally {
    std::size_t events = 0;
    std::map<std::string, std::size_t> counted; ///< by topic
  };

  std::mutex mutex_;
  std::map<partition_event, tally> tallies_;
};

} // namespace troupe
