// A position in a topic, and its offset in each partition. Used by the command line and the console.
#pragma once

#include <troupe/admin.hpp>

namespace troupe::admin_requests {

using offsets_by_partition = std::map<partition_id, offset>;

/// Where to begin: the beginning, the end, an offset, so many records before the end, or a time.
struct start_point {
  enum class kind { beginning, end, at_offset, before_end, at_time };

  kind where = kind::end;
  std::int64_t number = 0; // an offset, a count or milliseconds since 1970

  bool operator==(const start_point&) const = default;
};

/// Where reading begins in each partition.
result<offsets_by_partition> resolve_start(admin_client& client, const admin_client::topic_info& topic,
                                           const start_point& start, bool read_committed = false);

/// Errors: not_found; group_not_empty.
result<admin_client::group_info> check_without_members(admin_client& admin, const std::string& group);

/// For resetting a group. An offset is clamped to the log, because outside it auto.offset.reset would apply.
result<offsets_by_partition> new_offsets(admin_client& client, const admin_client::topic_info& topic,
                                         const start_point& where);

/// Clamps each offset to its log. Error not_found: the topic has no such partition.
result<offsets_by_partition> within_logs(admin_client& client, const admin_client::topic_info& topic,
                                         offsets_by_partition wanted);

} // namespace troupe::admin_requests
