#include "runtime/worker/progress/actor_stages.hpp"

#include <algorithm>

namespace troupe::worker {

namespace {

using stage_kind = progress_stage::kind;

/// Windows are awaited if idleness closes them this soon.
constexpr std::int64_t idle_horizon_ms = 10'000;

/// The commits of former inputs no longer change.
std::map<client::named_partition, crash_mark> current_marks(const actor_view& actor) {
  std::map<client::named_partition, crash_mark> marks;
  if (actor.commits)
    for (const auto& [input, position] : *actor.commits)
      if (actor.inputs.empty() ? input.topic == actor.name + "-changelog" : actor.inputs.contains(input))
        marks[input] = parse_crash_mark(position.metadata);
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

/// A gauge for each instance that has not reached the goal which `measure` returns with its progress.
template <class Measure>
progress_stage work_stage(const actor_view& actor, stage_kind what, const Measure& measure) {
  progress_stage stage{what, actor.name};
  if (!actor.work)
    stage.gauges.try_emplace({actor.name, partition_id{0}});
  else
    for (const auto& [instance, work] : *actor.work)
      if (const auto [goal, done] = measure(work); done < goal)
        stage.gauges[instance] = {goal, done};
  return stage;
}

progress_stage source_stage(const actor_view& actor) {
  progress_stage stage{stage_kind::sources};
  auto& gauge = stage.gauges[{actor.name, partition_id{0}}];
  gauge.has_deadline = !actor.is_paused;
  if (actor.work && !actor.work->empty())
    std::tie(gauge.goal, gauge.done) =
        std::pair{actor.work->begin()->second.now_ms, actor.work->begin()->second.source_ms};
  if (actor.commits && !actor.commits->empty())
    gauge.activity = actor.commits->begin()->second.next.value();
  return stage;
}

} // namespace

void listed_ends::set_goal(const client::named_partition& input, progress_gauge& gauge) const {
  gauge.goal = ends.contains(input) ? ends.at(input).value() : unknown_goal;
  gauge.stable_goal =
      stable_ends.contains(input) && ends.contains(input) ? stable_ends.at(input).value() : unknown_goal;
}

std::optional<work_by_instance> committed_work(const actor_view& actor, std::int64_t now_ms) {
  if (!actor.commits)
    return std::nullopt;
  const auto marks = current_marks(actor);
  const auto is_shared = std::ranges::any_of(marks, [](const auto& one) { return one.second.shared != 0; });
  work_by_instance all;
  for (const auto& [input, mark] : marks)
    if (auto& work = all[input] = committed_work(mark, now_ms); is_shared && mark.unread != 0)
      work.settled_ms = 0; // a rescale may have given windows to a new instance
  return all;
}

bool reads_repartition_topic(const actor_view& actor) {
  if (!actor.commits)
    return true;
  return std::ranges::any_of(actor.repartition, [&](const auto& one) { return actor.commits->contains(one); })
         && std::ranges::none_of(current_marks(actor), [](const auto& one) { return one.second.direct != 0; });
}

std::vector<progress_stage> stages_of(const actor_view& actor, const listed_ends& listed) {
  using measured = std::pair<std::int64_t, std::int64_t>;
  std::int64_t latest_ms = 0;
  progress_gauge idleness{actor.work ? 0 : unknown_goal, INT64_MAX - 1};
  for (const auto& [instance, work] : actor.work.value_or(work_by_instance{})) {
    latest_ms = std::max(latest_ms, work.event_ms);
    idleness = {std::max(idleness.goal, work.now_ms + idle_horizon_ms), std::min(*idleness.done, work.idle_due_ms - 1)};
  }
  // The horizon counts from when the input was handled, however long the windows take to settle.
  const client::named_partition idle_key{actor.name, stage_goals::lasting_gauge};
  auto settling = work_stage(actor, stage_kind::windows, [](const auto& work) {
    return measured{work.now_ms, work.settled_ms};
  });
  settling.gauges[idle_key] = {idleness.goal, INT64_MAX};
  auto closing = work_stage(actor, stage_kind::windows, [latest_ms](const auto& work) {
    return measured{work.shared != 0 ? latest_ms : work.event_ms, work.event_due_ms - 1};
  });
  for (const auto& [input, mark] : current_marks(actor))
    if (mark.open_end > 0)
      closing.open_ms.insert({mark.open_start, mark.open_end});
  return {actor.inputs.empty() ? source_stage(actor) : reading_stage(actor, actor.inputs, listed),
          reading_stage(actor, reads_repartition_topic(actor) ? actor.repartition : client::partition_set{}, listed),
          work_stage(actor, stage_kind::calls,
                     [](const auto& work) {
                       return measured{work.now_ms, work.held_ms - 1};
                     }),
          settling,
          settling, // the other instances learn what the first round has decided
          std::move(closing),
          {stage_kind::windows, actor.name, {{idle_key, idleness}}}};
}

} // namespace troupe::worker
