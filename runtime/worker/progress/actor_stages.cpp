#include "runtime/worker/progress/actor_stages.hpp"

#include <algorithm>

namespace troupe::worker {

namespace {

using stage_kind = progress_stage::kind;

/// Windows are awaited if idleness closes them this soon.
constexpr std::int64_t idle_horizon_ms = 10'000;

/// The commits of former inputs no longer change.
std::map<client::named_partition, input_mark> current_marks(const actor_view& actor) {
  std::map<client::named_partition, input_mark> marks;
  if (actor.commits)
    for (const auto& [input, position] : *actor.commits)
      if (actor.inputs.empty() ? input.topic == actor.name + "-changelog" : actor.inputs.contains(input))
        marks[input] = parse_input_mark(position.metadata);
  return marks;
}

progress_stage reading_stage(const actor_view& actor, const client::partition_set& inputs, const listed_ends& listed) {
  progress_stage stage{stage_kind::upstream, actor.name};
  for (const auto& input : inputs) {
    auto& gauge = stage.gauges[input];
    if (actor.commits)
      gauge.done = actor.commits->contains(input) ? actor.commits->at(input).next.value() : 0;
    listed.set_goal(input, gauge);
  }
  return stage;
}

// A gauge holds the milliseconds of a time.

std::int64_t done_until(const wall_bound& bound) {
  return bound.is_unlimited() ? progress_gauge::beyond_every_goal : to_ms(bound.until()).value_or(0);
}

/// Everything before the time at which the next work is due. Without such work, it reaches every goal that is known.
template <class Instant>
std::int64_t done_before(std::optional<Instant> due) {
  return to_ms(due).value_or(progress_gauge::beyond_every_goal) - 1;
}

/// A gauge for each instance whose work has not reached the goal that `measure` gives it.
template <class Measure>
progress_stage work_stage(const actor_view& actor, stage_kind what, const Measure& measure) {
  progress_stage stage{what, actor.name};
  if (!actor.work) { // an unknown goal holds the stage
    stage.gauges.try_emplace({actor.name, partition_id{0}});
    return stage;
  }
  for (const auto& [instance, work] : *actor.work) {
    const progress_gauge gauge = measure(work);
    if (!gauge.has_reached(gauge.goal))
      stage.gauges[instance] = gauge;
  }
  return stage;
}

progress_stage source_stage(const actor_view& actor) {
  progress_stage stage{stage_kind::sources};
  auto& gauge = stage.gauges[{actor.name, partition_id{0}}];
  if (actor.work && !actor.work->empty()) {
    const auto& work = actor.work->begin()->second;
    gauge.goal = work.now.value();
    gauge.done = done_until(work.source_reached);
  }
  if (actor.commits && !actor.commits->empty())
    gauge.activity = actor.commits->begin()->second.next.value();
  return stage;
}

/// The calls that are open now, and the timers that are due, have ended.
progress_stage calls_stage(const actor_view& actor) {
  return work_stage(actor, stage_kind::calls, [](const pending_work& work) {
    return progress_gauge{.goal = work.now.value(), .done = done_before(work.held_since)};
  });
}

/// Reached once no instance has a window that idleness closes within the horizon.
progress_gauge idleness_gauge(const actor_view& actor) {
  progress_gauge gauge;
  std::optional<wall_instant> next_due;
  if (actor.work) {
    gauge.goal = 0;
    for (const auto& [instance, work] : *actor.work) {
      gauge.goal = std::max(*gauge.goal, (work.now + idle_horizon_ms).value());
      next_due = earlier_of(next_due, work.idle_due);
    }
  }
  gauge.done = done_before(next_due);
  return gauge;
}

/// Each instance has ended a round that began now or later.
progress_stage settling_stage(const actor_view& actor) {
  return work_stage(actor, stage_kind::windows, [](const pending_work& work) {
    return progress_gauge{.goal = work.now.value(), .done = done_until(work.settled)};
  });
}

/// Each instance has closed what is due at the latest event time that it follows, but not beyond its clock.
progress_stage closing_stage(const actor_view& actor) {
  std::optional<event_instant> latest_of_all;
  if (actor.work)
    for (const auto& [instance, work] : *actor.work)
      latest_of_all = std::max(latest_of_all, work.latest);
  auto stage = work_stage(actor, stage_kind::windows, [&](const pending_work& work) {
    const auto followed = work.is_shared ? latest_of_all : work.latest;
    const auto reachable = std::min(followed.value_or(event_epoch), as_event_time(work.now));
    return progress_gauge{.goal = reachable.value(), .done = done_before(work.open_from)};
  });
  for (const auto& [input, mark] : current_marks(actor))
    if (const auto window = mark.time.next_window)
      stage.open.insert({window->start, window->end});
  return stage;
}

} // namespace

void listed_ends::set_goal(const client::named_partition& input, progress_gauge& gauge) const {
  gauge.goal.reset();
  gauge.stable_goal.reset();
  if (!ends.contains(input))
    return;
  gauge.goal = ends.at(input).value();
  if (stable_ends.contains(input))
    gauge.stable_goal = stable_ends.at(input).value();
}

std::optional<work_by_instance> committed_work(const actor_view& actor, wall_instant now) {
  if (!actor.commits)
    return std::nullopt;
  const auto marks = current_marks(actor);
  const auto is_shared = std::ranges::any_of(marks, [](const auto& one) { return one.second.time.is_shared; });
  work_by_instance all;
  for (const auto& [input, mark] : marks) {
    all[input] = committed_work(mark, now);
    if (is_shared && mark.unread) // a rescale may have given windows to a new instance
      all[input].settled = {};
  }
  return all;
}

bool reads_repartition_topic(const actor_view& actor) {
  if (!actor.commits)
    return true;
  return std::ranges::any_of(actor.repartition, [&](const auto& one) { return actor.commits->contains(one); })
         && std::ranges::none_of(current_marks(actor), [](const auto& one) { return one.second.time.is_direct; });
}

std::vector<progress_stage> stages_of(const actor_view& actor, const listed_ends& listed) {
  const auto forwarded = reads_repartition_topic(actor) ? actor.repartition : client::partition_set{};
  const client::named_partition idle_key{actor.name, stage_goals::lasting_gauge};
  const auto idle = idleness_gauge(actor);
  // The horizon counts from when the input was handled, however long the windows take to settle. So this stage notes
  // the goal, and only the last one waits for it.
  auto settling = settling_stage(actor);
  settling.gauges[idle_key] = {.goal = idle.goal, .done = progress_gauge::beyond_every_goal};
  return {actor.inputs.empty() ? source_stage(actor) : reading_stage(actor, actor.inputs, listed),
          reading_stage(actor, forwarded, listed),
          calls_stage(actor),
          settling,
          settling, // the other instances learn what the first round has decided
          closing_stage(actor),
          {stage_kind::windows, actor.name, {{idle_key, idle}}}};
}

} // namespace troupe::worker
