#include "runtime/worker/instance/due_timers.hpp"

namespace troupe::worker {

namespace {

/// The wall clock may be set while a timer waits, so it is read again after this long.
constexpr std::int64_t wall_clock_check_ms = 60'000;

/// Says for each time whether it has come. For those that have not, it notes what to wait for.
class due_check {
public:
  due_check(steady_instant now, due_timers& found) : now_(now), found_(found) {}

  bool has_come(std::optional<steady_instant> due) {
    if (due > now_)
      found_.wake_at = earlier_of(found_.wake_at, due);
    return is_reached(due, now_);
  }
  bool has_come(std::optional<wall_instant> due, wall_instant now) {
    return due && has_come(std::optional{now_ + std::min(*due - now, wall_clock_check_ms)});
  }
  bool is_cleared(wall_instant due, const wall_bound& handled, progress_core::urgency need) {
    if (handled.covers(due))
      return true;
    found_.survey = found_.survey.value_or(need); // the most urgent one is checked first
    return false;
  }

private:
  const steady_instant now_;
  due_timers& found_;
};

/// Whether a timer, a result or an expiry is due by the wall clock or the steady one.
bool is_due_by_clock(time_tables& tables, const timer_limits& limits, const timer_query& query, due_check& check) {
  using enum progress_core::urgency;
  const auto timer = tables.timer_due();
  if (check.has_come(timer, query.wall_now) && check.is_cleared(*timer, limits.timers_cleared, soon))
    return true;
  const auto request = tables.request_due();
  if (check.has_come(request, query.expiry_now) && check.is_cleared(*request, limits.input_handled, eventually))
    return true;
  return query.has_message || tables.has_result() || check.has_come(query.next_timer_in_memory)
         || check.has_come(tables.expiry_due(limits.input_handled), query.expiry_now);
}

} // namespace

due_timers advance_timers(time_tables& tables, watermark& event_time, const timer_limits& limits,
                          const timer_query& query) {
  due_timers due;
  due_check check{query.now, due};
  check.has_come(tables.waiting().release(query.now)); // the next retry, which lies ahead
  due.is_due = is_due_by_clock(tables, limits, query, check) || tables.has_due_event() || event_time.is_behind();
  const auto idle = event_time.idle_due();
  due.is_due_if_idle = check.has_come(idle, query.expiry_now)
                       && check.is_cleared(*idle, limits.input_handled, progress_core::urgency::eventually);
  due.holds_records = tables.waiting().holds_records() || limits.awaits_scan;
  return due;
}

} // namespace troupe::worker
