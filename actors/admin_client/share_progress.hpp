// How far a share group has come, including the records that it keeps although they have had all their deliveries.
#pragma once

#include <troupe/admin.hpp>

namespace troupe {

struct share_progress {
  struct partition {
    offset start = no_offset; ///< this and the next are as in admin_client::share_position
    std::int64_t lag = -1;
    offset spent_below = no_offset; ///< this and the next are as in share::spent_records
    timestamp_ms spent_failed_at = no_timestamp;
    std::int64_t waiting = 0; ///< for a retry; known if `now` is

    /// Whether the group is known to have records below `end` left.
    bool has_unfinished_below(offset end) const { return start != no_offset && start < end && lag != 0; }
    /// Whether all of those are spent, and have failed at `time` or later.
    bool is_spent_below(offset end, timestamp_ms time) const { return spent_below >= end && spent_failed_at >= time; }
  };

  std::map<std::string, std::map<partition_id, partition>> topics;
  std::optional<timestamp_ms> now; ///< by the broker's clock; nothing if the cluster does not report spent records
};

/// Has no topics for an unknown group.
result<share_progress> read_share_progress(admin_client& admin, const std::string& group);

} // namespace troupe
