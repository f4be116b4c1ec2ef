// Where the logs of a topic start and end. All leaders are asked at once, so one that hangs costs only its partitions.
#pragma once

#include "actors/admin/console/record_search.hpp"

#include <chrono>
#include <troupe/admin.hpp>

namespace troupe::admin {

struct bounds_query {
  timestamp_ms start = admin_client::earliest; ///< a time starts each range at its first record that is not older
  bool read_committed = true;
  std::chrono::milliseconds timeout{};
};

/// One entry for each partition in `topic`.
std::map<partition_id, result<offset_range>>
list_log_bounds(const cluster_access& cluster, const admin_client::topic_info& topic, const bounds_query& query);

} // namespace troupe::admin
