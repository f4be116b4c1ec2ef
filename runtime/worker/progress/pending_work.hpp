// The work that an instance holds for the input that it has committed. Its commits carry it, and it can be asked. Pure.
#pragma once

#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/time/time_tables.hpp"

namespace troupe::worker {

/// By default it holds nothing.
struct pending_work {
  wall_instant now{}; ///< by its node's clock
  /// By context::report_progress(). Unlimited if it is no source, or one that reports nothing.
  wall_bound source_reached = wall_bound::unlimited();
  std::optional<wall_instant> held_since{};     ///< when its oldest call was made, or its earliest timer is due
  std::optional<event_instant> latest{};        ///< the latest event time, which the watermark will reach
  std::optional<event_instant> open_from{};     ///< no window or event timer closes for an event time before this
  std::optional<wall_instant> idle_due{};       ///< when idleness closes one
  bool is_shared = false;                       ///< the event times of all instances move its watermark
  wall_bound settled = wall_bound::unlimited(); ///< as in watermark_report; not in the rows of 0.7.0
  bool awaits_newer_record = false;             ///< it has open windows to which the default `idle` does not apply
};

/// The members in their order, each as a time of state_order.hpp.
std::string encode_pending_work(const pending_work& work);
/// Accepts any bytes.
pending_work decode_pending_work(std::string_view row);
/// What a commit says. `now` is the reader's clock.
pending_work committed_work(const input_mark& mark, wall_instant now);

/// Of the results and wall-clock timers. A timer counts from `timer_lead_ms` before it is due.
std::optional<wall_instant> oldest_row(time_tables& tables, std::int64_t timer_lead_ms);
/// Of the open calls and the rows that wait for a retry.
std::optional<wall_instant> oldest_attempt(time_tables& tables);

} // namespace troupe::worker
