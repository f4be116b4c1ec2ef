#include "runtime/worker/progress/obstacle_display.hpp"

namespace troupe::worker {

namespace {

// The values of instance_status::waits_since_ms that are no times.
constexpr std::int64_t waits_for_nothing = -1;
/// An open window may rightly take days, so `troupe status` must never find the wait too long.
constexpr std::int64_t waits_without_limit = INT64_MAX;

} // namespace

bool obstacle_display::may_wait(const waiters& all) {
  return all.rounds.intake_obstacle() || all.rounds.event_obstacle() || all.rounds.timer_obstacle()
         || !all.wanted.open_actor.empty() || (all.lanes != nullptr && all.lanes->awaited() != nullptr);
}

std::optional<obstacle_display::sighting> obstacle_display::find(const waiters& all) {
  // An intake without records waits for its partitions too, but that holds up nothing.
  const auto* awaited = all.lanes != nullptr && !all.lanes->is_empty() ? all.lanes->awaited() : nullptr;
  if (awaited != nullptr) {
    const auto* prefix = awaited->is_at_end() ? "an open transaction in " : "";
    return sighting{cause::partition, prefix + awaited->settings().input.to_string(), awaited->front()};
  }
  const auto& rounds = all.rounds;
  if (const auto& obstacle = rounds.intake_obstacle(); obstacle && rounds.has_intake_round())
    return sighting{cause::round, obstacle->name, all.intake_moved, obstacle->still_since};
  // A round of the other two series may be left over, with nothing that needs it any more.
  if (const auto& obstacle = rounds.event_obstacle(); obstacle && all.wanted.is_wanted)
    return sighting{cause::round, obstacle->name, rounds.reached().settled, obstacle->still_since};
  if (const auto& obstacle = rounds.timer_obstacle(); obstacle && all.has_due_timer)
    return sighting{cause::round, obstacle->name, rounds.reached().handled.until(), obstacle->still_since};
  if (!all.wanted.open_actor.empty())
    return sighting{cause::open_window, "an open window of actor '" + all.wanted.open_actor + "'"};
  return std::nullopt;
}

bool obstacle_display::look(const waiters& all, steady_instant now, wall_instant wall_now) {
  const auto found = find(all);
  const auto is_lasting = found && last_ && found->is_same_as(*last_);
  last_ = found;
  status_->update([&](instance_status& status) {
    if (!is_lasting) {
      status.waits_for.clear();
      status.waits_since_ms = waits_for_nothing;
      return;
    }
    const auto is_new = status.waits_for.empty() || status.waits_since_ms == waits_without_limit;
    status.waits_for = found->name;
    if (found->kind == cause::open_window) {
      status.waits_since_ms = waits_without_limit;
    } else if (found->kind == cause::partition) {
      if (is_new) // it has stood still since the last look
        status.waits_since_ms = (wall_now - obstacle_interval_ms).value();
    } else {
      // A change of less than the interval comes from converting between the clocks, and is not worth a new report.
      const auto since = wall_now - (now - found->still_since);
      if (is_new || since - wall_instant{status.waits_since_ms} > obstacle_interval_ms)
        status.waits_since_ms = since.value();
    }
  });
  return found.has_value();
}

} // namespace troupe::worker
