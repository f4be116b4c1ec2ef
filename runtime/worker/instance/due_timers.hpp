// Decides between two steps whether a step of timers has anything to do, and when to look again. Pure.
#pragma once

#include "runtime/worker/progress/progress_core.hpp"

namespace troupe::worker {

struct timer_query {
  steady_instant now;
  wall_instant wall_now;
  wall_instant expiry_now; ///< behind `wall_now` while the wall clock is in doubt
  std::optional<steady_instant> next_timer_in_memory{};
  bool has_message = false; ///< the outcome of a task, or a CAF actor that wants a turn
};

struct due_timers {
  bool is_due = false;
  bool is_due_if_idle = false; ///< if there is no input to wait for
  bool holds_records = false;
  std::optional<steady_instant> wake_at{}; ///< the earliest time that has not come
  /// Something is due by the clock, but a survey must first show that the input is handled up to its time.
  std::optional<progress_core::urgency> survey{};
};

/// Also releases the rows whose retry is due.
due_timers advance_timers(time_tables& tables, watermark& event_time, const timer_limits& limits,
                          const timer_query& query);

} // namespace troupe::worker
