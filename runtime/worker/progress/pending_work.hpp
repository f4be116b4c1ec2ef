// The work that an instance holds for the input that it has committed. Its commits carry it, and it can be asked. Pure.
#pragma once

#include "runtime/worker/commit/crash_mark.hpp"
#include "runtime/worker/time/stored_time.hpp"

namespace troupe::worker {

/// Later actors stop waiting for a call of this age that has failed so often, and for a row that waits this long.
constexpr std::int64_t failing_work_patience_ms = 600'000;
constexpr std::int64_t failing_call_attempts = 5;

/// INT64_MAX means that there is none.
struct pending_work {
  std::int64_t now_ms = 0;               ///< by its node's clock
  std::int64_t source_ms = INT64_MAX;    ///< by context::report_progress()
  std::int64_t held_ms = INT64_MAX;      ///< when its oldest call was made, or its earliest timer is due
  std::int64_t event_ms = 0;             ///< the latest event time, which the watermark will reach; 0: none
  std::int64_t event_due_ms = INT64_MAX; ///< no window or event timer closes for an event time before this
  std::int64_t idle_due_ms = INT64_MAX;  ///< when idleness closes one
  std::int64_t shared = 0;               ///< 1: the event times of all instances move its watermark
  std::int64_t settled_ms = INT64_MAX;   ///< as watermark::settled_ms(); not in the rows of 0.7.0
};

std::string encode_pending_work(const pending_work& work);
/// Accepts any bytes.
pending_work decode_pending_work(std::string_view row);
/// What a commit says. `now_ms` is the reader's clock.
pending_work committed_work(const crash_mark& mark, std::int64_t now_ms);

/// Of the results and wall-clock timers. A timer counts from `timer_lead_ms` before it is due.
std::int64_t oldest_row_ms(state_store& stores, stored_time& times, std::int64_t timer_lead_ms);
/// Of the open calls and the rows that wait for a retry, without those that have exceeded failing_work_patience_ms.
std::int64_t oldest_attempt_ms(state_store& stores, const stored_time& times, std::int64_t wall_ms);

} // namespace troupe::worker
