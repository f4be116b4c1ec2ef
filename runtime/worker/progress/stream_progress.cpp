#include "runtime/worker/progress/stream_progress.hpp"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

namespace troupe::worker {

namespace {

/// A later round covers an earlier one, so any can be left out.
constexpr std::size_t open_rounds_max = 12;
constexpr std::int64_t stuck_after_ms = 300;

std::string obstacle_name(const progress_stage& stage, const client::named_partition& key,
                          const progress_gauge& gauge) {
  if (gauge.awaits_transaction())
    return "an open transaction in " + key.to_string();
  if (stage.what < progress_stage::kind::peers)
    return "actor '" + (stage.actor.empty() ? key.topic : stage.actor) + "'";
  return key.to_string();
}

/// An instance whose commit lacks the cut is in a later stage, which this one is about to enter too.
std::int64_t goal_in_rescale(const input_survey& survey, const client::named_partition& input, std::int32_t stage) {
  const auto cuts = survey.cuts.find(input);
  if (cuts == survey.cuts.end() || !cuts->second.contains(stage))
    return unknown_goal;
  return stage == forwarded_stage ? 0 : std::min(cuts->second.at(stage), survey.ends.gauges.at(input).goal);
}

} // namespace

stream_progress::stream_progress(const client::partition_set& own, std::string repartition_topic,
                                 bool waits_for_upstream)
    : repartition_topic_(std::move(repartition_topic)), waits_for_upstream_(waits_for_upstream) {
  for (const auto& input : own)
    own_.gauges[input].done = 0;
}

// --- stages ---

void stream_progress::update(progress_stage& stage, progress_stage found) const {
  for (auto& [key, gauge] : found.gauges) {
    const auto& before = stage.gauges[key];
    if (!gauge.done)
      std::tie(gauge.done, gauge.activity) = std::pair{before.done.value_or(0), before.activity};
    const auto is_active =
        (gauge.activity != before.activity && gauge.goal != unknown_goal) || gauge.has_deadline != before.has_deadline;
    if (gauge.done >= gauge.goal)
      continue;
    const auto is_still = before.still_since_ms && !has_paused_ && gauge.done == before.done && !is_active
                          && (gauge.awaits_transaction() || !before.awaits_transaction());
    gauge.still_since_ms = is_still ? before.still_since_ms : surveyed_ms_;
    gauge.is_given_up = is_still && before.is_given_up;
  }
  stage = std::move(found);
}

void stream_progress::update_stages(const round_start& start, const input_survey& survey, const own_progress& own) {
  auto ours = own_;
  progress_stage tables{progress_stage::kind::tables};
  progress_stage peers{progress_stage::kind::peers};
  auto surveyed = [&](const client::named_partition& input, std::optional<std::int64_t> done, std::int64_t activity) {
    const auto found = survey.ends.gauges.contains(input) ? survey.ends.gauges.at(input) : progress_gauge{};
    return progress_gauge{found.goal, done, activity, found.stable_goal};
  };
  for (auto& [input, gauge] : ours.gauges) {
    gauge = surveyed(input, gauge.done, own.activity);
    tables.gauges[input] = {gauge.goal == unknown_goal ? unknown_goal : 0, 0};
  }
  for (const auto& [table, position] : own.tables)
    tables.gauges[table] = surveyed(table, position.value(), 0);
  update(own_, std::move(ours));
  update(tables_, std::move(tables));
  for (const auto& [input, gauge] : survey.ends.gauges)
    if (survey.cuts.contains(input) && input.topic != repartition_topic_) {
      peers.gauges[input] = gauge;
      if (start.rescale_stage)
        peers.gauges[input].goal = goal_in_rescale(survey, input, *start.rescale_stage);
    }
  if (survey.is_shared)
    update(peers_, std::move(peers));
  if (!survey.upstream)
    return;
  if (!std::ranges::equal(upstream_, *survey.upstream, {}, &progress_stage::actor, &progress_stage::actor))
    set_upstream_size(survey.upstream->size());
  for (std::size_t index = 0; index < upstream_.size(); ++index)
    update(upstream_[index], (*survey.upstream)[index]);
}

void stream_progress::forget_upstream() {
  if (!upstream_.empty())
    set_upstream_size(0);
}

/// The rounds that pass through the upstream start again.
void stream_progress::set_upstream_size(std::size_t size) {
  upstream_.resize(size);
  for (auto* of : {&events_, &records_, &timers_, &handled_})
    if (of == &events_ || waits_for_upstream_)
      for (auto& one : of->rounds)
        one = {.start = std::move(one.start)};
}

std::vector<progress_stage*> stream_progress::stages_for(const series& of, progress_stage& last) {
  std::vector<progress_stage*> stages;
  for (auto& stage : upstream_)
    if (&of == &events_ || (waits_for_upstream_ && !stage.is_in_cycle))
      stages.push_back(&stage);
  stages.insert(stages.end(), {&peers_, &last});
  return stages;
}

partition_offsets stream_progress::ends() const {
  partition_offsets known;
  for (const auto& [input, gauge] : own_.gauges)
    if (gauge.goal != unknown_goal)
      known[input] = offset{gauge.goal};
  return known;
}

// --- rounds ---

void stream_progress::series::begin(round_start start) {
  if (rounds.size() == open_rounds_max)
    rounds.pop_back();
  rounds.push_back({std::move(start)});
}

std::optional<intake_round> stream_progress::add(const round_start& start, const input_survey& survey,
                                                 const own_progress& own, std::int64_t now_ms) {
  has_paused_ = now_ms - std::exchange(surveyed_ms_, now_ms) >= merge_patience_ms && !is_stuck_;
  is_stuck_ = false;
  peer_patience_ms_ = own.peer_patience_ms;
  update_stages(start, survey, own);
  if (!start.rescale_stage) {
    timers_.begin({start.wall_ms, start.awaits_peers});
    handled_.begin({start.wall_ms, start.awaits_peers});
    if (start.event_ms)
      events_.begin({.wall_ms = start.wall_ms,
                     .awaits_peers = start.awaits_peers,
                     .event_ms = start.event_ms,
                     .leap_ms = start.leap_ms});
  }
  advance_time(true);
  if (start.records)
    records_.begin({.awaits_peers = start.records->awaits_peers, .records = start.records});
  const auto had_gap = std::exchange(has_gap_, false);
  auto ended = advance(records_, stages_for(records_, tables_), true);
  has_gap_ = ended ? has_gap_ : had_gap;
  return ended ? std::move(ended->records) : std::nullopt;
}

void stream_progress::move_to(const client::offset_map& positions) {
  auto has_moved = false;
  auto has_recovered = false;
  for (auto& [input, gauge] : own_.gauges)
    if (const auto found = positions.find(input);
        found != positions.end() && gauge.done != found->second.next.value()) {
      gauge.done = found->second.next.value();
      gauge.still_since_ms.reset();
      has_moved = true;
      has_recovered |= std::exchange(gauge.is_given_up, false);
    }
  if (has_recovered) // timers wait again for a partition that has recovered
    reached_.timers_ms = reached_.handled_ms;
  if (has_moved && (is_behind() || has_event_round()))
    advance_time(false);
}

void stream_progress::advance_time(bool is_surveyed) {
  const auto stages = stages_for(timers_, own_);
  if (const auto ended = advance(timers_, stages, is_surveyed))
    reached_.timers_ms = ended->wall_ms;
  if (const auto ended = advance(handled_, stages, is_surveyed))
    reached_.handled_ms = ended->wall_ms;
  if (const auto ended = advance(events_, stages_for(events_, own_), is_surveyed)) {
    reached_.leap_ms = ended->leap_ms;
    reached_.settled_ms = ended->wall_ms;
    reached_.open_ms = ended->open_ms;
    reached_.event_ms = std::max(reached_.event_ms, ended->event_ms.value_or(0));
  }
}

std::optional<round_start> stream_progress::advance(series& of, const std::vector<progress_stage*>& stages,
                                                    bool is_surveyed) {
  if (is_surveyed)
    of.waits_for = {};
  auto open = of.rounds.begin();
  for (auto one = open; one != of.rounds.end(); ++one) {
    for (; one->stage < stages.size() && (is_surveyed || one->stage + 1 == stages.size())
           && has_passed(of, *one, *stages[one->stage]);
         ++one->stage) {
      one->goals.enter_next_stage();
      for (const auto time_ms : stages[one->stage]->open_ms)
        one->start.open_ms.emplace(time_ms, stages[one->stage]->actor);
    }
    if (one->stage == stages.size())
      open = one + 1;
  }
  if (open == of.rounds.begin())
    return std::nullopt;
  auto ended = std::move(std::prev(open)->start);
  of.rounds.erase(of.rounds.begin(), open);
  of.waits_for = {};
  return ended;
}

std::int64_t stream_progress::patience_ms(const series& of, const progress_stage& stage) const {
  if (stage.what < progress_stage::kind::peers)
    return stage.what == progress_stage::kind::sources ? source_patience_ms : INT64_MAX;
  if (&of == &records_)
    return &stage == &peers_ ? peer_patience_ms_ : merge_patience_ms;
  return &of == &timers_ ? timer_patience_ms : INT64_MAX;
}

bool stream_progress::has_passed(series& of, round& one, progress_stage& stage) {
  if (&stage == &peers_ && !one.start.awaits_peers)
    return true;
  auto is_open = false;
  for (auto& [key, gauge] : stage.gauges) {
    if (one.goals.is_reached(key, gauge))
      continue;
    const auto since_ms = gauge.still_since_ms.value_or(surveyed_ms_);
    is_stuck_ |= surveyed_ms_ - since_ms >= stuck_after_ms;
    // An open transaction has its own timeout.
    if (surveyed_ms_ - since_ms < patience_ms(of, stage) || !gauge.has_deadline || gauge.awaits_transaction()) {
      is_open = true;
      if (of.waits_for.name.empty())
        of.waits_for = {obstacle_name(stage, key, gauge), since_ms};
      continue;
    }
    has_gap_ |= &of == &records_;
    const auto* waiting = &of == &timers_ ? "timers" : "windows";
    if (!std::exchange(gauge.is_given_up, true))
      warnings_.push_back(obstacle_name(stage, key, gauge) + " has made no progress for "
                          + std::to_string(patience_ms(of, stage)) + " ms: "
                          + (&of == &records_ ? "the other inputs" : waiting) + " no longer wait for its records");
  }
  return !is_open;
}

bool stream_progress::needs_shared_survey() const {
  auto has_shared = [](const series* of) {
    return std::ranges::any_of(of->rounds, [](const round& one) { return one.start.awaits_peers; });
  };
  return std::ranges::any_of(std::array{&records_, &timers_, &handled_, &events_}, has_shared);
}

} // namespace troupe::worker
