#include "runtime/worker/progress/stream_progress.hpp"

#include "runtime/worker/time/invariants.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::worker {

namespace {

/// A later round covers an earlier one, so any can be left out.
constexpr std::size_t open_rounds_max = 12;
/// After this long, surveys also look for an open transaction, which costs another request.
constexpr std::int64_t stuck_after_ms = 300;
/// Two surveys that are this far apart do not show that anything has stood still between them.
constexpr std::int64_t survey_gap_max_ms = 10'000;
/// Instead of ask_patience_ms, for an instance that is likely to hold an earlier record of the ask's key.
constexpr std::int64_t ask_forwarder_patience_ms = 60'000;

std::string obstacle_name(const progress_stage& stage, const client::named_partition& key,
                          const progress_gauge& gauge) {
  if (gauge.awaits_transaction())
    return "an open transaction in " + key.to_string();
  if (stage.is_of_earlier_actor())
    return "actor '" + (stage.actor.empty() ? key.topic : stage.actor) + "'";
  return key.to_string();
}

std::optional<std::int64_t> goal_in_rescale(const input_survey& survey, const client::named_partition& input,
                                            std::int32_t stage) {
  const auto& cuts = survey.cuts.at(input);
  // An instance whose commit lacks the cut is in a later stage, which this one is about to enter too.
  if (!cuts.contains(stage))
    return std::nullopt;
  if (stage == forwarded_stage) // no input is read in that stage
    return 0;
  return earlier_of(std::optional{cuts.at(stage)}, survey.ends.gauges.at(input).goal);
}

/// The end that the survey has found, with the instance's own position.
progress_gauge own_gauge(const input_survey& survey, const client::named_partition& input,
                         std::optional<std::int64_t> done, std::int64_t activity) {
  progress_gauge gauge{.done = done, .activity = activity};
  if (const auto found = survey.ends.gauges.find(input); found != survey.ends.gauges.end()) {
    gauge.goal = found->second.goal;
    gauge.stable_goal = found->second.stable_goal;
  }
  return gauge;
}

} // namespace

stream_progress::stream_progress(progress_settings settings)
    : settings_(std::move(settings)), intake_{{.waiters = "the other inputs",
                                               .awaits_upstream = settings_.waits_for_upstream,
                                               .ends_with_tables = true}},
      handled_{{.waiters = "timers", .awaits_upstream = settings_.waits_for_upstream}},
      events_{{.waiters = "windows", .awaits_upstream = true, .awaits_cycles = true, .awaits_delays = true}} {
  for (const auto& input : settings_.own)
    own_.gauges[input].done = 0;
}

// --- stages ---

void stream_progress::update_stages(const round_start& start, const input_survey& survey, const own_progress& own) {
  progress_stage ours;
  progress_stage tables{progress_stage::kind::tables};
  for (const auto& [input, before] : own_.gauges) {
    const auto gauge = own_gauge(survey, input, before.done, own.activity);
    ours.gauges[input] = gauge;
    // The intake does not wait until its partitions are handled, but it needs to know their ends.
    auto& end_is_known = tables.gauges[input];
    end_is_known.done = 0;
    if (gauge.goal)
      end_is_known.goal = 0;
  }
  for (const auto& [table, position] : own.tables)
    tables.gauges[table] = own_gauge(survey, table, position.value(), 0);
  update(own_, std::move(ours));
  update(tables_, std::move(tables));
  if (survey.is_shared)
    update_peers(start, survey);
  if (!survey.upstream)
    return;
  if (!std::ranges::equal(upstream_, *survey.upstream, {}, &progress_stage::actor, &progress_stage::actor))
    set_upstream_size(survey.upstream->size());
  for (std::size_t index = 0; index < upstream_.size(); ++index)
    update(upstream_[index], (*survey.upstream)[index]);
}

void stream_progress::update_peers(const round_start& start, const input_survey& survey) {
  progress_stage peers{progress_stage::kind::peers};
  for (const auto& [input, gauge] : survey.ends.gauges) {
    const auto is_forwarded_from = survey.cuts.contains(input) && input.topic != settings_.repartition_topic;
    if (!is_forwarded_from)
      continue;
    peers.gauges[input] = gauge;
    if (start.rescale_stage)
      peers.gauges[input].goal = goal_in_rescale(survey, input, *start.rescale_stage);
  }
  update(peers_, std::move(peers));
}

/// Replaces the stage, and carries over for how long each gauge has stood still.
void stream_progress::update(progress_stage& stage, progress_stage found) const {
  for (auto& [key, gauge] : found.gauges) {
    const auto& before = stage.gauges[key];
    if (!gauge.done) { // what could not be read has not moved
      gauge.done = before.done.value_or(0);
      gauge.activity = before.activity;
    }
    if (gauge.has_reached(gauge.goal))
      continue;
    if (has_stood_still(before, gauge)) {
      gauge.still_since = before.still_since;
      gauge.is_given_up = before.is_given_up;
    } else {
      gauge.still_since = surveyed_;
      gauge.is_given_up = false;
    }
  }
  stage = std::move(found);
}

bool stream_progress::has_stood_still(const progress_gauge& before, const progress_gauge& gauge) const {
  if (!before.still_since || has_paused_ || gauge.done != before.done)
    return false;
  // A busy instance makes up for a partition that awaits its turn, but not for one that is unavailable.
  if (gauge.goal && gauge.activity != before.activity)
    return false;
  // A partition whose transaction ends gets its whole patience again.
  return gauge.awaits_transaction() || !before.awaits_transaction();
}

void stream_progress::forget_upstream() {
  if (!upstream_.empty())
    set_upstream_size(0);
}

/// The rounds that pass through the upstream start again, because their stage is an index.
void stream_progress::set_upstream_size(std::size_t size) {
  upstream_.resize(size);
  for (auto* of : {&intake_, &handled_, &events_})
    if (of->policy.awaits_upstream)
      for (auto& one : of->rounds)
        one.start_again();
}

/// A round may have passed the actor to which such a turn goes. Idleness may move the watermark as far as the round's
/// own time, so all turns up to that time count.
void stream_progress::follow_turns(const input_survey& survey, wall_instant now) {
  const auto earliest = turns_.add(survey.turns);
  if (!earliest)
    return;
  for (auto& one : events_.rounds) {
    const auto is_awaited = *earliest <= as_event_time(one.start.began) || earliest <= one.start.times->latest;
    const auto has_waited_enough = settings_.max_wait_ms && now - one.start.began >= *settings_.max_wait_ms;
    if (is_awaited && !has_waited_enough && one.stage < upstream_.size())
      one.start_again();
  }
}

partition_offsets stream_progress::ends() const {
  partition_offsets known;
  for (const auto& [input, gauge] : own_.gauges)
    if (gauge.goal)
      known[input] = offset{*gauge.goal};
  return known;
}

// --- rounds ---

void stream_progress::series::begin(round_start start) {
  // The oldest rounds stay, so that an instance that never catches up still ends some.
  if (rounds.size() == open_rounds_max)
    rounds.pop_back();
  rounds.push_back({std::move(start)});
  CHECK_INSTANCE(rounds.size() <= open_rounds_max, "the rounds of a series are bounded");
}

std::optional<intake_round> stream_progress::add(const round_start& start, const input_survey& survey,
                                                 const own_progress& own, steady_instant now) {
  CHECK_INSTANCE(now >= surveyed_, "surveys are added in order");
  // While a round is stuck, a long gap is due to requests that time out, so it counts as standing still.
  has_paused_ = surveyed_ && now - *surveyed_ >= survey_gap_max_ms && !is_stuck_;
  surveyed_ = now;
  is_stuck_ = false;
  ask_peer_patience_ms_.reset();
  if (own.has_ask)
    ask_peer_patience_ms_ = own.exchanges_records ? ask_forwarder_patience_ms : ask_patience_ms;
  update_stages(start, survey, own);
  follow_turns(survey, start.began);

  if (!start.rescale_stage) {
    handled_.begin({.began = start.began, .awaits_peers = start.awaits_peers});
    if (start.times)
      events_.begin({.began = start.began, .awaits_peers = start.awaits_peers, .times = start.times});
  }
  advance_time(occasion::survey);

  if (start.records)
    intake_.begin({.began = start.began, .awaits_peers = start.records->awaits_peers, .records = start.records});
  auto ended = advance(intake_, occasion::survey);
  if (!ended)
    return std::nullopt;
  has_gap_ = intake_.has_left_out;
  return std::move(ended->start.records);
}

void stream_progress::move_to(const client::offset_map& positions) {
  auto has_moved = false;
  for (auto& [input, gauge] : own_.gauges) {
    const auto found = positions.find(input);
    if (found == positions.end() || gauge.done == found->second.next.value())
      continue;
    if (gauge.is_given_up) // timers wait again for a partition that has recovered
      reached_.handled = {};
    gauge.done = found->second.next.value();
    gauge.still_since.reset();
    gauge.is_given_up = false;
    has_moved = true;
  }
  if (has_moved && (is_behind() || has_event_round()))
    advance_time(occasion::own_move);
}

void stream_progress::advance_time(occasion cause) {
  if (const auto ended = advance(handled_, cause))
    reached_.handled = wall_bound{ended->start.began};
  if (auto ended = advance(events_, cause)) {
    const auto& noted = ended->start.times;
    CHECK_INSTANCE(noted, "a round of event time has noted the times");
    reached_.settled = ended->start.began;
    reached_.latest = std::max(reached_.latest, noted->latest);
    reached_.lone_leap = noted->lone_leap;
    reached_.open = std::move(ended->open);
  }
}

std::vector<progress_stage*> stream_progress::stages_for(const round_policy& policy) {
  std::vector<progress_stage*> stages;
  if (policy.awaits_upstream)
    for (auto& stage : upstream_)
      if ((policy.awaits_cycles || !stage.is_in_cycle) && (policy.awaits_delays || !stage.is_delay))
        stages.push_back(&stage);
  stages.push_back(&peers_);
  stages.push_back(policy.ends_with_tables ? &tables_ : &own_);
  return stages;
}

std::optional<stream_progress::round> stream_progress::advance(series& of, occasion cause) {
  const auto stages = stages_for(of.policy);
  // A stage takes its goals from a survey that has also seen the stage before it end. So between surveys, a round can
  // only finish the last stage.
  const auto first_passable = cause == occasion::survey ? 0 : stages.size() - 1;
  if (cause == occasion::survey)
    of.waits_for.reset();
  of.has_left_out = false;

  auto first_open = of.rounds.begin();
  for (auto one = of.rounds.begin(); one != of.rounds.end(); ++one) {
    while (one->stage >= first_passable && one->stage < stages.size()) {
      auto& stage = *stages[one->stage];
      if (!has_passed(of, *one, stage))
        break;
      for (const auto time : stage.open)
        one->open.emplace(time, stage.actor);
      one->goals.enter_next_stage();
      ++one->stage;
    }
    if (one->stage == stages.size())
      first_open = one + 1;
  }
  if (first_open == of.rounds.begin())
    return std::nullopt;
  auto ended = std::move(*std::prev(first_open));
  of.rounds.erase(of.rounds.begin(), first_open);
  of.waits_for.reset();
  return ended;
}

/// Empty: it is awaited however long it stands still.
std::optional<std::int64_t> stream_progress::patience_ms(const series& of, const progress_stage& stage,
                                                         const progress_gauge& gauge) const {
  const auto is_peer = stage.what == progress_stage::kind::peers;
  auto limit_ms = settings_.max_wait_ms;
  // Earlier actors and transactions hold up no ask that is next in its partition; see intake::take_ask().
  const auto holds_up_ask = &of == &intake_ && ask_peer_patience_ms_ && !stage.is_of_earlier_actor();
  if (holds_up_ask && !gauge.awaits_transaction())
    limit_ms = earlier_of(limit_ms, is_peer ? ask_peer_patience_ms_ : std::optional{ask_patience_ms});
  if (limit_ms && is_peer) // an instance shows its progress only when it commits
    return *limit_ms + settings_.commit_interval_ms;
  return limit_ms;
}

bool stream_progress::has_passed(series& of, round& one, progress_stage& stage) {
  if (stage.what == progress_stage::kind::peers && !one.start.awaits_peers)
    return true;
  CHECK_INSTANCE(surveyed_, "only a survey begins a round");
  auto is_open = false;
  // It looks at all gauges, so that each of their goals is noted now.
  for (auto& [key, gauge] : stage.gauges) {
    if (one.goals.is_reached(key, gauge))
      continue;
    const auto still_since = gauge.still_since.value_or(*surveyed_);
    const auto still_ms = *surveyed_ - still_since;
    if (still_ms >= stuck_after_ms)
      is_stuck_ = true;
    const auto limit_ms = patience_ms(of, stage, gauge);
    if (!limit_ms || still_ms < *limit_ms) {
      is_open = true;
      if (!of.waits_for)
        of.waits_for = {obstacle_name(stage, key, gauge), still_since,
                        stage.what == progress_stage::kind::peers && gauge.awaits_transaction()};
      continue;
    }
    of.has_left_out = true;
    if (!gauge.is_given_up)
      warnings_.push_back(obstacle_name(stage, key, gauge) + " has made no progress for " + std::to_string(*limit_ms)
                          + " ms: " + of.policy.waiters + " no longer wait for its records");
    gauge.is_given_up = true;
  }
  return !is_open;
}

bool stream_progress::needs_shared_survey() const {
  auto has_shared = [](const series* of) {
    return std::ranges::any_of(of->rounds, [](const round& one) { return one.start.awaits_peers; });
  };
  return std::ranges::any_of(std::array{&intake_, &handled_, &events_}, has_shared);
}

} // namespace troupe::worker
