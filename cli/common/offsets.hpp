// The offsets of a topic's partitions: where they begin and end, and which one has a time.
#pragma once

#include "cli/common/session.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>

namespace troupe::command {

using offsets_by_partition = std::map<partition_id, offset>;

/// Where to begin: the beginning, the end, an offset, so many records before the end, or a time.
struct start_point {
  enum class kind { beginning, end, at_offset, before_end, at_time };

  kind where = kind::end;
  std::int64_t number = 0; // an offset, a count or milliseconds since 1970

  bool operator==(const start_point&) const = default;
};

/// "beginning", "end", "17", "-5" (five before the end), "@1700000000000" (milliseconds since 1970) or
/// "@2026-01-31T12:00:00Z"; also "earliest", "latest" and "@-15m" (that long ago). The error's detail is a sentence.
result<start_point> parse_start(std::string_view text);

/// The topic with only these partitions, or with all if the list is empty.
result<topic_info> select_partitions(admin_client& client, const std::string& topic,
                                     const std::vector<std::int32_t>& partitions);

/// Where reading begins in each partition.
result<offsets_by_partition> resolve_start(admin_client& client, const topic_info& topic, const start_point& start,
                                           bool read_committed = false);

} // namespace troupe::command
