#include "actors/worker/instance/obstacle_display.hpp"

namespace troupe::worker {

namespace {

// The values of instance_status::waits_since_ms that are no times.
constexpr std::int64_t waits_for_nothing = -1;
/// An open window may rightly take days, so `troupe status` must never find the wait too long.
constexpr std::int64_t waits_without_limit = INT64_MAX;

} // namespace

bool obstacle_display::may_wait(const waiters& all) {
  return all.rounds.waits_for() || !all.wanted.open_actor.empty()
         || (all.lanes != nullptr && all.lanes->awaited() != nullptr);
}

std::optional<obstacle_display::sighting> obstacle_display::find(const waiters& all) {
  // An intake without records waits for its partitions too, but that holds up nothing.
  const auto* awaited = all.lanes != nullptr && !all.lanes->is_empty() ? all.lanes->awaited() : nullptr;
  if (awaited != nullptr) {
    const auto* prefix = awaited->is_at_end() ? "an open transaction in " : "";
    return sighting{cause::partition, prefix + awaited->settings().input.to_string(), awaited->front()};
  }
  if (const auto& obstacle = all.rounds.waits_for()) {
    if (all.rounds.has_intake_round())
      return sighting{cause::round, obstacle->name, all.intake_moved};
    if (all.wanted.is_wanted) // otherwise nothing needs that round of event time any more
      return sighting{cause::round, obstacle->name, all.rounds.reached().settled};
  }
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
      const auto since = wall_now - (now - all.rounds.waits_for()->still_since);
      if (is_new || since - wall_instant{status.waits_since_ms} > obstacle_interval_ms)
        status.waits_since_ms = since.value();
    }
  });
  return found.has_value();
}

} // namespace troupe::worker
