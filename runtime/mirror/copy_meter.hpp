// Measures how fast a mirror partition is copied, and how far in time it is behind.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/wire/link_reports.hpp"

#include <optional>

namespace troupe::mirror {

/// The monotonic clock and the wall clock, read together.
struct instant {
  std::int64_t ms = 0;
  timestamp_ms wall{0};
};

class copy_meter {
public:
  explicit copy_meter(instant now) : sampled_ms_(now.ms), current_ms_(now.ms) {}

  void copied(std::int64_t size_bytes, std::int64_t records, std::int64_t offsets);
  /// After a fetch: the mirror's log and the source's end at these offsets.
  void fetched(offset log_end, offset source_end, instant now);
  /// The mirror has all that the source had then; no_timestamp before the first such time.
  timestamp_ms caught_up_at() const { return caught_up_at_; }
  /// To be called about once a second.
  wire::mirror_report report(std::int64_t now_ms, bool is_following);

private:
  wire::mirror_report totals_;
  std::int64_t offsets_ = 0;
  std::int64_t sampled_ms_;
  std::int64_t sampled_bytes_ = 0;
  std::int64_t sampled_offsets_ = 0;
  std::optional<std::pair<offset, instant>> goal_; ///< the source's end at an earlier fetch
  timestamp_ms caught_up_at_ = no_timestamp;
  std::int64_t current_ms_;
};

} // namespace troupe::mirror
