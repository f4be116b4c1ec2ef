// Knows up to what time an instance has handled its input. Timers, idle windows, the expiry of idempotency keys and the
// shared watermark all follow it. Pure.
//
// A survey notes the time, and then lists the ends of the partitions, including what lies behind open transactions.
// That time is reached once each partition is handled up to its end. Instances that forward records take two steps:
//
//     the commits of all instances reach the ends of the inputs -> this one reaches the end of its repartition
//     partition
#pragma once

#include <troupe/group_types.hpp>

namespace troupe::worker {

using end_offsets = std::map<client::named_partition, offset>;

/// Timers stop waiting for a partition that is unavailable or blocked for this long, because one may unblock it.
constexpr std::int64_t timer_patience_ms = 60'000;
constexpr offset unknown_end{INT64_MAX};

struct surveyed_partition {
  offset end = unknown_end;
  offset stable_end = unknown_end; ///< where the first open transaction begins
  std::optional<offset> committed{};
  std::int64_t event_ms = 0; ///< the latest event time that its instance had read at that commit
};

struct input_survey {
  std::int64_t wall_ms = 0;  ///< when it began
  std::int64_t began_ms = 0; ///< likewise, on the monotonic clock
  bool is_shared = false;    ///< it covers all instances, and has fetched their commits before the ends
  std::map<client::named_partition, surveyed_partition> partitions{};
  std::int64_t held_event_ms = 0; ///< the latest event time that was kept from the watermark by hides_records()
};

struct progress_times {
  std::int64_t handled_ms = INT64_MIN; ///< everything that was written before this time is handled
  std::int64_t timers_ms = INT64_MIN;  ///< likewise, without the partitions that have exceeded timer_patience_ms
  std::int64_t event_ms = 0;           ///< the watermark may move up to here
};

class stream_progress {
public:
  /// `forwarded` is the instance's partition of the repartition topic, if there is one.
  explicit stream_progress(std::optional<client::named_partition> forwarded) : forwarded_(std::move(forwarded)) {}

  /// Returns the partitions for which timers have just stopped waiting.
  std::vector<client::named_partition> add(const input_survey& survey, std::int64_t now_ms);
  /// The instance has handled its own partitions up to these offsets.
  void move_to(const client::offset_map& positions);

  /// The first survey is always shared, because forwarding may have begun while the instance was not running.
  bool needs_shared_survey(bool exchanges_records) const;
  progress_times reached(bool exchanges_records) const;
  /// Counts only the instance's own partitions.
  progress_times reached_alone() const { return earliest(own_); }
  bool is_behind() const;
  /// Whether another of its inputs waits at an open transaction, behind which earlier records may lie.
  bool hides_records(const client::named_partition& current) const;

private:
  struct lane {
    /// Returns true if the lane has just stalled.
    bool add(const surveyed_partition& found, const progress_times& times, std::int64_t now_ms, std::size_t marks_max);
    void move_to(offset next);
    progress_times reached() const;
    bool waits_for_transaction() const { return last.stable_end <= position && position < last.end; }

    std::vector<std::pair<offset, progress_times>> marks; ///< the times that hold from each offset on
    progress_times passed;
    surveyed_partition last;
    offset position{0};
    std::optional<std::int64_t> blocked_since_ms;
    std::int64_t event_moved_ms = 0; ///< when last.event_ms has changed
    bool is_stalled = false;
  };
  using lanes = std::map<client::named_partition, lane>;

  static progress_times earliest(const lanes& all);
  std::vector<client::named_partition> add_shared(const input_survey& survey, const client::named_partition& forwarded,
                                                  std::int64_t now_ms);

  std::optional<client::named_partition> forwarded_;
  lanes own_;
  lanes inputs_; ///< of all instances, at their committed offsets
  lane repartition_;
  std::int64_t last_shared_ms_ = INT64_MIN;
};

} // namespace troupe::worker
