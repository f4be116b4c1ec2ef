#include "runtime/worker/time/idleness.hpp"

#include "runtime/worker/time/invariants.hpp"

namespace troupe::worker {

namespace {

/// After an outage, producers get this long to reconnect before a window closes for idleness.
constexpr std::int64_t idle_after_start_max_ms = 10'000;
/// A record is live if it enters at most this long after the end of its window.
constexpr std::int64_t live_lag_max_ms = 60'000;

} // namespace

void idleness::start(wall_instant now) {
  if (started_)
    return;
  started_ = now;
  const auto stored = tables_.activity();
  if (!stored)
    return note_activity(now);
  last_ = *stored;
  last_.at = std::min(last_.at, now); // the clock of the previous node may be ahead
}

void idleness::note_activity(wall_instant now) {
  last_ = {now, tables_.watermark().value_or(event_epoch)};
  store();
}

std::optional<wall_instant> idleness::due() {
  const auto next = tables_.deliverable_event_due();
  const auto idle_ms = tables_.shortest_idle_ms();
  if (!next || !idle_ms || !tables_.watermark())
    return std::nullopt;
  if (limits.open_window && next > limits.open_window)
    return std::nullopt;
  // Event time is taken to run on at the speed of the clock, so the row must be reached and the idle time over.
  const auto remaining_ms = *next - std::max(last_.watermark, limits.lone_leap.value_or(event_epoch));
  const wall_instant by_clock{next->value()}; // the watermark never passes the clock
  const auto due = std::max(last_.at + std::max(*idle_ms, remaining_ms), by_clock);
  if (!started_)
    return due;
  return std::max(due, *started_ + std::clamp<std::int64_t>(*idle_ms, 0, idle_after_start_max_ms));
}

std::optional<event_instant> idleness::target(wall_instant now) {
  const auto at = due();
  if (!is_reached(at, now) || !limits.input_handled.covers(*at) || !limits.upstream_settled.covers(*at))
    return std::nullopt;
  if (tables_.has_due_event()) // that row is delivered first
    return std::nullopt;
  const auto next = tables_.deliverable_event_due();
  CHECK_INSTANCE(next && (!limits.open_window || next <= limits.open_window),
                 "idleness stops at an open window of an earlier actor");
  return next;
}

bool live_input::add(const windowed_record& record, bool was_live, event_instant watermark, wall_instant now) {
  // A producer can set any timestamp, so it says when the record has entered only if the input was live before.
  const auto entered = as_event_time(was_live ? std::min(record.timestamp, now) : now);
  if (entered - std::max(record.window_end, watermark) > live_lag_max_ms)
    return was_live && record.time <= std::max(watermark, latest_live_); // a straggler changes nothing
  latest_live_ = std::max(latest_live_, std::min(record.time, as_event_time(now)));
  return true;
}

} // namespace troupe::worker
