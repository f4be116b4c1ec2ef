#include "actors/worker/instance/progress_tracker.hpp"

#include "runtime/worker/calls/call_ids.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

// The pauses between surveys.
constexpr std::int64_t short_survey_pause_ms = 10;
constexpr std::int64_t commit_survey_pause_ms = 40;
constexpr std::int64_t timer_survey_pause_ms = 100;
constexpr std::int64_t event_survey_pause_ms = 200;
constexpr std::int64_t long_survey_pause_ms = 500;
constexpr std::int64_t idle_survey_pause_ms = 10'000;
constexpr std::int64_t obstacle_interval_ms = 1'000;

/// The words about time are the same for all inputs of an instance, except for those that it has just got.
crash_mark joined_marks(const client::offset_map& committed, std::int64_t restart_epoch) {
  crash_mark all;
  for (const auto& [input, position] : committed) {
    const auto mark = parse_crash_mark(position.metadata);
    for (const auto word : {&crash_mark::seen, &crash_mark::leap, &crash_mark::lone, &crash_mark::events,
                            &crash_mark::closed, &crash_mark::shared, &crash_mark::close})
      all.*word = std::max(all.*word, mark.*word);
    if (mark.dropped_epoch == restart_epoch)
      all.dropped = std::max(all.dropped, mark.dropped);
  }
  return all;
}

} // namespace

progress_tracker::progress_tracker(caf::event_based_actor* self, const instance_settings& instance, intake* lanes,
                                   owner events)
    : self_(self), instance_(instance), lanes_(lanes), owner_(std::move(events)), timer_(self, owner_.wake),
      core_(instance.partitions, metadata::repartition_topic(instance.actor->definition.name),
            instance.actor->definition.wait_for_upstream) {}

/// Without state, an entity may be rebuilding it from the partitions that its keys had before their topic grew.
void progress_tracker::start(const client::offset_map& committed, call_state& state) {
  core_.move_to(committed);
  follow_graph();
  const auto& actor = instance_.actor->definition;
  if (instance_.actor->has_changelog() && instance_.image && !actor.inputs.empty())
    state.event_time().load(committed_ = joined_marks(committed, actor.restart_epoch));
  instance_.history->status->update([this](instance_status& status) {
    status.dropped_late_records = std::max(status.dropped_late_records, static_cast<std::uint64_t>(committed_.dropped));
  });
  if (instance_.actor->has_lanes() && (state.stores.size_bytes() == 0 || has_forwarded(state.stores)))
    lanes_->await_peers(peer_wait::from_start);
}

void progress_tracker::enter_rescale_stage(std::optional<std::int32_t> stage) {
  rescale_stage_ = stage;
  if (survey_)
    survey_->records.reset();
  core_.forget_intake_rounds();
  lanes_->forget_rounds();
  lanes_->await_peers(peer_wait::from_start);
}

void progress_tracker::follow_graph() {
  const auto& actor = *instance_.actor;
  auto graph = actor.actors ? actor.actors->graph() : nullptr;
  if (graph == graph_)
    return;
  graph_ = std::move(graph);
  const auto upstream = graph_->upstream_of(actor.definition.name);
  surroundings_.has_upstream = !upstream.empty();
  surroundings_.has_source = std::ranges::any_of(upstream, [](const auto* one) { return one->inputs.empty(); });
  surroundings_.has_stamping_upstream = std::ranges::any_of(upstream, &actor_graph::actor::stamps_with_input_time);
  has_downstream_ = !graph_->downstream_of(actor.definition.name).empty();
  if (lanes_ == nullptr || !actor.definition.wait_for_upstream)
    return;
  std::set<std::uint8_t> written;
  for (std::uint8_t rank = 0; const auto& topic : actor.definition.inputs) {
    if (std::ranges::any_of(upstream, [&](const auto* one) { return std::ranges::count(one->outputs, topic) > 0; }))
      written.insert(rank);
    ++rank;
  }
  for (const auto& input : instance_.partitions)
    lanes_->partition(input).set_interleaved(written);
}

void progress_tracker::update(call_state& state) {
  follow_graph();
  if (!instance_.actor->definition.inputs.empty()) {
    is_shared_ = state.event_time().is_shared();
    exchanges_records_ = is_shared_ || instance_.actor->repartitions();
    core_.move_to(owner_.positions());
    // The first record that another instance forwards must not find the watermark ahead of it.
    if (lanes_ != nullptr && (state.takes_windows || state.times.watermark()))
      lanes_->await_peers(peer_wait::always);
    state.timers_cleared_ms = core_.reached().timers_ms;
    surroundings_.wall_ms = state.wall_ms();
    surroundings_.has_gap = rescale_stage_ || core_.has_gap() || (lanes_ != nullptr && lanes_->has_overdue());
    wanted_ = state.event_time().update(core_.reached(), surroundings_);
  }
  if (has_news(state))
    owner_.publish();
}

// --- the instance's own progress ---

std::int64_t progress_tracker::held_ms(call_state& state) const {
  const auto oldest_ms =
      std::min(oldest_row_ms(state.stores, state.times, instance_.actor->type.traits().timer_lead.count()),
               oldest_attempt_ms(state.stores, state.times, state.wall_ms()));
  return oldest_ms == INT64_MAX ? 0 : std::max<std::int64_t>(oldest_ms, 1);
}

/// Releases before 0.8.0 do not ask a source for its progress, so it commits that while one of their nodes runs.
bool progress_tracker::has_news(call_state& state) {
  if (state.reached_ms > 0 && instance_.actor->definition.inputs.empty()
      && (committed_.reached == 0
          || (has_downstream_ && std::abs(state.reached_ms - committed_.reached) >= 2 * event_survey_pause_ms
              && instance_.actor->actors->has_unreported_level())))
    return true;
  return state.event_time().has_news()
         || (has_downstream_ && committed_.held > 0 && !state.stores.has_changes()
             && held_ms(state) != committed_.held);
}

crash_mark progress_tracker::marks(call_state& state) {
  const auto& actor = *instance_.actor;
  auto mark = state.event_time().marks();
  mark.dropped = static_cast<std::int64_t>(instance_.history->status->get().dropped_late_records);
  mark.dropped_epoch = mark.dropped > 0 ? actor.definition.restart_epoch : 0;
  if (mark.dropped > 0 && committed_.dropped == 0)
    warn("it has dropped late records: raise `grace`, or name a `late` topic");
  mark.reached = state.reached_ms;
  mark.held = held_ms(state);
  if (mark.held > 0) // the time of an ordered call does not go back with the clock
    mark.held_at = std::max(state.wall_ms(), static_cast<std::int64_t>(state.call_ids.sequence >> call_counter_bits));
  const auto is_direct =
      !actor.has_repartition_topic() && instance_.image
      && instance_.image()->find_topic(metadata::repartition_topic(actor.definition.name)) != nullptr;
  mark.direct = is_direct ? 1 : 0;
  return committed_ = mark;
}

pending_work progress_tracker::report(call_state& state) {
  auto& times = state.times;
  auto& event_time = state.event_time();
  const auto status = instance_.history->status->get();
  const auto has_started = state.progress.calls > 0;
  const auto settled_ms = event_time.settled_ms();
  event_time.request_round(state.wall_ms());
  return {.now_ms = state.wall_ms(),
          .source_ms = has_started && state.reached_ms == 0 ? INT64_MAX : state.reached_ms,
          .held_ms = std::min(oldest_row_ms(state.stores, times, 0),
                              status.open_calls > 0 ? status.oldest_call_ms : INT64_MAX),
          .event_ms = times.input.latest_ms,
          .event_due_ms = times.event_due_ms() ? (settled_ms == 0 ? 0 : event_time.closed_ms() + 1) : INT64_MAX,
          .idle_due_ms = times.idle_due_ms().value_or(INT64_MAX),
          .shared = event_time.is_shared() ? 1 : 0,
          .settled_ms = settled_ms};
}

// --- surveys ---

void progress_tracker::request_survey(bool is_urgent) {
  const auto urgent_ms = exchanges_records_ || core_.is_behind() ? timer_survey_pause_ms : short_survey_pause_ms;
  requested_pause_ms_ = std::min(requested_pause_ms_.value_or(INT64_MAX), is_urgent ? urgent_ms : long_survey_pause_ms);
}

void progress_tracker::follow_others() {
  active_ms_ = timer_.now_ms();
  if (wanted_.follows_others)
    poll();
}

/// The longer the intake has waited, the less often it asks.
std::optional<std::int64_t> progress_tracker::survey_pause_ms() const {
  auto pause_ms = requested_pause_ms_.value_or(INT64_MAX);
  const auto& actor = *instance_.actor;
  const auto are_others_idle =
      actor.node && surveyed_ms_ > active_ms_ + actor.definition.commit_interval_ms + idle_survey_pause_ms / 2;
  if (wanted_.is_wanted || wanted_.follows_others)
    pause_ms = std::min(pause_ms, are_others_idle && !wanted_.is_wanted ? idle_survey_pause_ms : event_survey_pause_ms);
  if (core_.has_intake_round() || (lanes_ != nullptr && lanes_->wants_round())) {
    const auto usual_ms = lanes_->is_round_shared() ? commit_survey_pause_ms : short_survey_pause_ms;
    const auto backoff_ms = core_.has_intake_round() ? 1 + (surveyed_ms_ - intake_moved_ms_) / 4 : 0;
    pause_ms = std::min(pause_ms,
                        std::clamp<std::int64_t>(backoff_ms, lanes_->is_urgent() ? 0 : usual_ms, long_survey_pause_ms));
  }
  return pause_ms < INT64_MAX ? std::optional{pause_ms} : std::nullopt;
}

void progress_tracker::poll() {
  if (!core_.waits_for().name.empty() || !wanted_.open_actor.empty()
      || (lanes_ != nullptr && lanes_->awaited() != nullptr))
    status_timer_.set(timer_.now_ms() + obstacle_interval_ms);
  const auto pause_ms = survey_ || is_frozen_ ? std::nullopt : survey_pause_ms();
  if (pause_ms && timer_.now_ms() < surveyed_ms_ + *pause_ms)
    timer_.set(surveyed_ms_ + *pause_ms);
  else if (pause_ms)
    start_survey();
}

/// The first survey is always shared, because forwarding may have begun while the instance was not running.
void progress_tracker::start_survey() {
  const auto& actor = *instance_.actor;
  round_start start{.wall_ms = actor.wall_ms(), .rescale_stage = rescale_stage_};
  // A round through the upstream costs more requests, so it begins only when there is a time to take effect.
  if (wanted_.is_wanted || (wanted_.follows_others && !surroundings_.has_upstream))
    start.event_ms = wanted_.latest_ms;
  start.awaits_peers = actor.has_repartition_topic()
                       && (exchanges_records_ || lanes_->awaits_peers() || core_.reached().timers_ms == INT64_MIN);
  if (lanes_ != nullptr && lanes_->wants_round())
    start.records = lanes_->begin_round();
  if (!core_.has_intake_round())
    intake_moved_ms_ = timer_.now_ms();
  survey_query query{.has_upstream =
                         surroundings_.has_upstream
                         && (start.event_ms || core_.has_event_round() || actor.definition.wait_for_upstream),
                     .finds_transactions = core_.is_stuck()};
  survey_ = start;
  if (start.awaits_peers || query.has_upstream || core_.needs_shared_survey()) {
    if (const auto parent = caf::actor_cast<caf::actor>(instance_.parent))
      self_->send(parent, std::move(query));
    return;
  }
  query.own = instance_.partitions;
  take_survey(self_, actor, instance_.image(), std::move(query),
              [this](const survey_ptr& found) { self_->send(self_, found); });
}

own_progress progress_tracker::own_progress_in(const input_survey& survey) {
  const auto status = instance_.history->status->get();
  waiting_surveys_ += lanes_ != nullptr && lanes_->is_waiting() && !status.blocked_at ? 1 : 0;
  own_progress own{.activity = static_cast<std::int64_t>(status.handled) + waiting_surveys_,
                   .peer_patience_ms = (exchanges_records_ ? timer_patience_ms : merge_patience_ms)
                                       + instance_.actor->definition.commit_interval_ms};
  for (const auto& table : instance_.tables)
    for (const auto& [listed, gauge] : survey.ends.gauges)
      if (listed.topic == table->topic())
        own.tables[listed] = table->next(listed.partition).value_or(offset{0});
  return own;
}

void progress_tracker::add(const input_survey& survey) {
  if (is_frozen_ || !survey_)
    return;
  auto start = std::move(*survey_);
  survey_.reset();
  surveyed_ms_ = timer_.now_ms();
  requested_pause_ms_.reset();
  if (is_shared_ && start.awaits_peers) {
    surroundings_.peers = {std::max(surroundings_.peers.latest_ms, survey.times.latest_ms), survey.times.leap_ms};
    if (start.event_ms)
      start.event_ms = std::max(*start.event_ms, surroundings_.peers.latest_ms);
    start.leap_ms = survey.times.leap_ms;
  }
  if (!surroundings_.has_upstream)
    core_.forget_upstream();
  core_.move_to(owner_.positions());
  if (auto ended = core_.add(start, survey, own_progress_in(survey), surveyed_ms_)) {
    lanes_->add_barrier(std::move(*ended), core_.ends(), surveyed_ms_);
    intake_moved_ms_ = surveyed_ms_;
  }
  for (const auto& text : core_.take_warnings())
    warn(text);
  if (!survey.hidden_actor.empty() && std::exchange(hidden_actor_, survey.hidden_actor) != survey.hidden_actor) {
    const auto text = "its windows do not wait for actor '" + hidden_actor_
                      + "': it needs the ACL Describe on that group and its topics, which must exist";
    warn(text);
    instance_.history->status->update([&](instance_status& status) { status.last_error = text; });
  }
  owner_.wake();
}

// --- the status ---

void progress_tracker::warn(const std::string& text) const {
  spdlog::warn("actor {}: instance {}: {}", instance_.actor->definition.name, instance_.number, text);
}

/// Only what has held up the instance since the last look is shown.
void progress_tracker::show_obstacle() {
  const auto now_ms = timer_.now_ms();
  const auto* awaited = lanes_ != nullptr && !lanes_->is_empty() ? lanes_->awaited() : nullptr;
  std::pair found{core_.waits_for().name, core_.has_intake_round() ? intake_moved_ms_ : core_.reached().settled_ms};
  if (awaited != nullptr)
    found = {(awaited->is_at_end() ? "an open transaction in " : "") + awaited->settings().input.to_string(),
             awaited->front().value()};
  else if (!core_.has_intake_round() && !wanted_.is_wanted)
    found = {};
  const auto is_open_window = found.first.empty() && !wanted_.open_actor.empty();
  if (is_open_window)
    found = {"an open window of actor '" + wanted_.open_actor + "'", 0};
  const auto is_lasting = std::exchange(obstacle_, found) == found && !found.first.empty();
  const auto since_ms = instance_.actor->wall_ms()
                        - (awaited != nullptr ? obstacle_interval_ms : now_ms - core_.waits_for().still_since_ms);
  instance_.history->status->update([&](instance_status& status) {
    if (is_lasting && is_open_window) // which may rightly take days
      status.waits_since_ms = INT64_MAX;
    else if (!is_lasting || status.waits_for.empty() || status.waits_since_ms == INT64_MAX
             || (awaited == nullptr && since_ms - status.waits_since_ms > obstacle_interval_ms))
      status.waits_since_ms = is_lasting ? since_ms : -1;
    status.waits_for = is_lasting ? found.first : "";
  });
  if (!found.first.empty())
    status_timer_.set(now_ms + obstacle_interval_ms);
}

} // namespace troupe::worker
