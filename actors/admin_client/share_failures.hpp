// The failed records of a share group.
#pragma once

#include <troupe/admin.hpp>

namespace troupe {

/// Over all partitions, since their offsets were last reset.
struct share_failures {
  std::int64_t failed = 0;
  std::int64_t discarded = 0;                ///< of those, without a dead letter
  std::int64_t discarded_at_ms = -1;         ///< of the latest
  std::int64_t waiting = 0;                  ///< for a retry
  std::int64_t waiting_since_ms = INT64_MAX; ///< the earliest first failure among those
  std::int64_t lost = 0;                     ///< deleted by retention or compaction before they were finished
  std::int64_t lost_at_ms = -1;              ///< when the latest was noticed
};

/// Error unsupported_version: the cluster does not count them.
result<share_failures> count_share_failures(admin_client& admin, const std::string& group);

} // namespace troupe
