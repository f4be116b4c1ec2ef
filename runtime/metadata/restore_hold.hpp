// What the metadata log knows of one topic or actor that an unfinished restore holds. Since metadata.version 16.
#pragma once

#include "runtime/base/types.hpp"

#include <string>
#include <vector>

namespace troupe::metadata {

struct restore_hold {
  std::string command{};   ///< that finishes the restore, for messages
  std::uint64_t token = 0; ///< random, so that a report from an earlier hold of the same topic does not count
  /// The partitions of `checked_topic`, ascending, whose leaders have found their logs empty while they refused writes.
  std::vector<partition_id> empty_partitions{};
  topic_id checked_topic{};

  friend bool operator==(const restore_hold&, const restore_hold&) = default;
};

} // namespace troupe::metadata
