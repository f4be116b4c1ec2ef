#include "actors/worker/time/progress_tracker.hpp"

#include "runtime/worker/placement/homes.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

// The pauses between surveys.
constexpr std::int64_t short_survey_pause_ms = 10;
constexpr std::int64_t commit_survey_pause_ms = 40;
constexpr std::int64_t timer_survey_pause_ms = 100;
constexpr std::int64_t event_survey_pause_ms = 200;
constexpr std::int64_t long_survey_pause_ms = 500;
constexpr std::int64_t obstacle_interval_ms = 1'000;

} // namespace

progress_tracker::progress_tracker(caf::event_based_actor* self, const instance_settings& instance, intake* lanes,
                                   owner events)
    : self_(self), instance_(instance), lanes_(lanes), owner_(std::move(events)), timer_(self, owner_.wake),
      core_(instance.partitions, metadata::repartition_topic(instance.actor->definition.name)) {}

/// Without state, an entity may be rebuilding it from the partitions that its keys had before their topic grew.
void progress_tracker::start(const client::offset_map& committed, call_state& state) {
  core_.move_to(committed);
  watermark_.load(committed, state);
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

void progress_tracker::update(call_state& state) {
  if (!instance_.actor->definition.inputs.empty()) {
    exchanges_records_ = state.shares_watermark || instance_.actor->repartitions();
    core_.move_to(owner_.positions());
    // The first record that another instance forwards must not find the watermark ahead of it.
    if (lanes_ != nullptr && (state.takes_windows || state.times.watermark()))
      lanes_->await_peers(peer_wait::always);
    state.timers_cleared_ms = core_.reached().timers_ms;
    watermark_.update(state, core_.reached(),
                      rescale_stage_ || core_.has_gap() || (lanes_ != nullptr && lanes_->has_overdue()));
  }
  if (watermark_.has_news(state))
    owner_.publish();
}

// --- surveys ---

void progress_tracker::request_survey(bool is_urgent) {
  const auto urgent_ms = exchanges_records_ || core_.is_behind() ? timer_survey_pause_ms : short_survey_pause_ms;
  requested_pause_ms_ = std::min(requested_pause_ms_.value_or(INT64_MAX), is_urgent ? urgent_ms : long_survey_pause_ms);
}

/// The longer the intake has waited, the less often it asks.
std::optional<std::int64_t> progress_tracker::survey_pause_ms() const {
  auto pause_ms = requested_pause_ms_.value_or(INT64_MAX);
  if (watermark_.wants_round() || watermark_.follows_others())
    pause_ms = std::min(pause_ms, event_survey_pause_ms);
  if (core_.has_intake_round() || (lanes_ != nullptr && lanes_->wants_round())) {
    const auto usual_ms = lanes_->is_round_shared() ? commit_survey_pause_ms : short_survey_pause_ms;
    const auto backoff_ms = core_.has_intake_round() ? 1 + (surveyed_ms_ - intake_moved_ms_) / 4 : 0;
    pause_ms = std::min(pause_ms,
                        std::clamp<std::int64_t>(backoff_ms, lanes_->is_urgent() ? 0 : usual_ms, long_survey_pause_ms));
  }
  return pause_ms < INT64_MAX ? std::optional{pause_ms} : std::nullopt;
}

void progress_tracker::poll() {
  if (!core_.waits_for().name.empty() || (lanes_ != nullptr && lanes_->awaited() != nullptr))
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
  round_start start{.wall_ms = actor.wall_ms(), .event_ms = watermark_.begin_round(), .rescale_stage = rescale_stage_};
  start.awaits_peers = actor.has_repartition_topic()
                       && (exchanges_records_ || lanes_->awaits_peers() || core_.reached().timers_ms == INT64_MIN);
  if (lanes_ != nullptr && lanes_->wants_round())
    start.records = lanes_->begin_round();
  if (!core_.has_intake_round())
    intake_moved_ms_ = timer_.now_ms();
  survey_query query{.has_upstream = watermark_.has_upstream() && (start.event_ms || core_.has_event_round()),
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
  watermark_.add(survey, start);
  if (!watermark_.has_upstream())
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
  else if (!core_.has_intake_round() && !watermark_.wants_round())
    found = {};
  const auto is_lasting = std::exchange(obstacle_, found) == found && !found.first.empty();
  const auto since_ms = instance_.actor->wall_ms()
                        - (awaited != nullptr ? obstacle_interval_ms : now_ms - core_.waits_for().still_since_ms);
  instance_.history->status->update([&](instance_status& status) {
    if (!is_lasting || status.waits_for.empty()
        || (awaited == nullptr && since_ms - status.waits_since_ms > obstacle_interval_ms))
      status.waits_since_ms = is_lasting ? since_ms : -1;
    status.waits_for = is_lasting ? found.first : "";
  });
  if (!found.first.empty())
    status_timer_.set(now_ms + obstacle_interval_ms);
}

} // namespace troupe::worker
