// Tracks since when a partition's records have been waiting for their upload. Pure.
#pragma once

#include "runtime/base/types.hpp"

#include <deque>

namespace troupe::tier {

class upload_schedule {
public:
  /// What a leadership inherits is due at once, because its age is unknown.
  upload_schedule(std::int64_t interval_ms, std::int64_t now_ms)
      : wait_ms_(interval_ms - interval_ms / 10), since_ms_(now_ms - wait_ms_) {}

  /// At `now_ms` the log ends at `log_end`, and the store at `uploaded_end`.
  void observe(offset log_end, offset uploaded_end, std::int64_t now_ms) {
    for (; !marks_.empty() && marks_.front().end <= uploaded_end; marks_.pop_front())
      since_ms_ = marks_.front().at_ms;
    if (log_end <= uploaded_end)
      since_ms_ = now_ms;
    else if (!marks_.empty() && marks_.back().end == log_end)
      marks_.back().at_ms = now_ms;
    else if (marks_.size() < marks_max)
      marks_.push_back({log_end, now_ms});
  }

  /// Everything that the log had at this time is in the store.
  std::int64_t since_ms() const { return since_ms_; }
  /// A tenth of the interval is left for the upload itself.
  std::int64_t due_ms() const { return since_ms_ + wait_ms_; }

private:
  static constexpr std::size_t marks_max = 1'024;

  struct mark {
    offset end;
    std::int64_t at_ms = 0;
  };

  std::int64_t wait_ms_;
  std::int64_t since_ms_;
  std::deque<mark> marks_;
};

} // namespace troupe::tier
