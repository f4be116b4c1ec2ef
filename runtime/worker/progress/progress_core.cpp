#include "runtime/worker/progress/progress_core.hpp"

namespace troupe::worker {

namespace {

// The pauses between surveys. The shortest one that anything needs applies.
/// For records or a timer that wait only for the ends of the instance's own partitions.
constexpr std::int64_t short_survey_pause_ms = 10;
/// For records that wait for the commits of other instances, which come no faster.
constexpr std::int64_t commit_survey_pause_ms = 40;
/// For a timer that waits for such commits, or for a backlog.
constexpr std::int64_t timer_survey_pause_ms = 100;
/// For the rounds of the watermark.
constexpr std::int64_t event_survey_pause_ms = 200;
/// For idleness and expiry, and for records that have waited long.
constexpr std::int64_t long_survey_pause_ms = 500;
/// For a shared watermark while all instances are idle. They announce any activity, so this only covers a lost message.
constexpr std::int64_t idle_survey_pause_ms = 10'000;
/// The pause of a waiting intake is the time that it has waited, divided by this.
constexpr std::int64_t intake_backoff_divisor = 4;

} // namespace

progress_core::progress_core(progress_settings settings, instance_role role, intake* lanes, steady_instant now)
    : role_(role), lanes_(lanes), rounds_(std::move(settings)), others_active_(now) {}

void progress_core::enter_rescale_stage(std::optional<std::int32_t> stage) {
  rescale_stage_ = stage;
  if (survey_)
    survey_->records.reset();
  rounds_.forget_intake_rounds();
  lanes_->forget_rounds();
  lanes_->await_peers(peer_wait::from_start);
}

// --- between steps ---

progress_core::effects progress_core::update(const instance_snapshot& instance) {
  is_shared_ = instance.event_time.is_shared();
  rounds_.move_to(instance.positions);
  // The first record that another instance forwards must not find the watermark ahead of it.
  if (lanes_ != nullptr && (instance.takes_windows || instance.tables.watermark()))
    lanes_->await_peers(peer_wait::always);
  // The answer that a timer of the backlog awaits may be the first record that is forwarded.
  if (lanes_ != nullptr && instance.takes_timers && !std::exchange(has_seen_timers_, true))
    lanes_->await_peers(peer_wait::from_start);
  surroundings_.now = instance.wall_now;
  surroundings_.has_gap = rescale_stage_ || rounds_.has_gap() || (lanes_ != nullptr && lanes_->has_overdue());

  const backlog_timers::situation seen{.now = instance.now,
                                       .wall_now = instance.wall_now,
                                       .handled = rounds_.reached().handled,
                                       .first_timer = instance.tables.timer_due(),
                                       .is_input_in_order = instance.is_input_in_order && !surroundings_.has_gap,
                                       .lanes = lanes_};
  auto scan = backlog_.update(instance.limits, seen, instance.positions);
  wanted_ = instance.event_time.update(rounds_.reached(), surroundings_);
  return {std::move(scan), scan_includes_peers(seen.first_timer), wanted_.has_news};
}

/// Live timers depend on the other instances only if the records do, so that one that has failed or rarely commits
/// holds up no other. The answers of a backlog may be the first records that are forwarded.
bool progress_core::scan_includes_peers(std::optional<wall_instant> first_timer) const {
  if (!role_.has_lanes || lanes_ == nullptr)
    return false;
  // A timer that has waited for their commits is one interval late, which must not cause the next such wait.
  const auto live_age_max_ms = backlog_age_ms + rounds_.settings().commit_interval_ms;
  return lanes_->awaits_peers() || is_reached(first_timer, surroundings_.now - live_age_max_ms);
}

// --- when to survey ---

void progress_core::request_survey(urgency need) {
  auto pause_ms = long_survey_pause_ms;
  if (need == urgency::soon)
    pause_ms = exchanges_records() || rounds_.is_behind() ? timer_survey_pause_ms : short_survey_pause_ms;
  requested_pause_ms_ = std::min(requested_pause_ms_.value_or(pause_ms), pause_ms);
}

bool progress_core::note_others_active(steady_instant now) {
  others_active_ = now;
  return wanted_.follows_others;
}

/// Empty if the watermark needs no survey.
std::optional<std::int64_t> progress_core::event_pause_ms() const {
  if (wanted_.is_wanted)
    return event_survey_pause_ms;
  if (!wanted_.follows_others)
    return std::nullopt;
  // What the other instances have handled is committed after a while.
  const auto committed_by = others_active_ + rounds_.settings().commit_interval_ms + idle_survey_pause_ms / 2;
  return role_.is_on_node && surveyed_ > committed_by ? idle_survey_pause_ms : event_survey_pause_ms;
}

/// Empty if the intake needs no survey. The longer it has waited, the less often it asks.
std::optional<std::int64_t> progress_core::intake_pause_ms() const {
  if (!rounds_.has_intake_round() && (lanes_ == nullptr || !lanes_->wants_round()))
    return std::nullopt;
  std::int64_t shortest_ms = 0; // for a caller that waits
  if (!lanes_->is_urgent())
    shortest_ms = lanes_->is_round_shared() ? commit_survey_pause_ms : short_survey_pause_ms;
  if (!rounds_.has_intake_round())
    return shortest_ms;
  const auto backoff_ms = 1 + (*surveyed_ - intake_moved_) / intake_backoff_divisor;
  return std::clamp(backoff_ms, shortest_ms, long_survey_pause_ms);
}

std::optional<steady_instant> progress_core::survey_due(steady_instant now) const {
  if (survey_)
    return std::nullopt;
  const auto pause_ms = earlier_of(requested_pause_ms_, earlier_of(event_pause_ms(), intake_pause_ms()));
  if (!pause_ms)
    return std::nullopt;
  return surveyed_ ? *surveyed_ + *pause_ms : now;
}

// --- a survey ---

progress_core::survey_plan progress_core::begin_survey(steady_instant now, wall_instant wall_now) {
  const auto has_upstream = surroundings_.upstream.has_actor;
  round_start start{.began = wall_now, .rescale_stage = rescale_stage_};
  // A round through the upstream costs more requests, so it begins only when there is a time to take effect.
  if (wanted_.is_wanted || (wanted_.follows_others && !has_upstream))
    start.times = shared_times{.latest = wanted_.latest};
  // The first round always awaits the others, because forwarding may have begun while the instance was not running.
  const auto may_miss_forwarding = rounds_.reached().handled.covers_nothing() || backlog_.awaits_import_round();
  start.awaits_peers =
      role_.has_repartition_topic && (exchanges_records() || lanes_->awaits_peers() || may_miss_forwarding);
  if (lanes_ != nullptr && lanes_->wants_round())
    start.records = lanes_->begin_round();
  if (!rounds_.has_intake_round())
    intake_moved_ = now;
  survey_ = start;

  const auto reads_upstream =
      has_upstream && (start.times || rounds_.has_event_round() || rounds_.settings().waits_for_upstream);
  return {.is_shared = start.awaits_peers || reads_upstream || rounds_.needs_shared_survey(),
          .has_upstream = reads_upstream,
          .finds_transactions = rounds_.is_stuck()};
}

/// The round also notes the times that the other instances have committed.
void progress_core::note_peers(const shared_times& committed, round_start& start) {
  auto& peers = surroundings_.peers;
  peers.latest = std::max(peers.latest, committed.latest);
  peers.lone_leap = committed.lone_leap;
  if (start.times)
    start.times = shared_times{std::max(start.times->latest, peers.latest), peers.lone_leap};
}

std::vector<std::string> progress_core::end_survey(const input_survey& survey, const survey_end& instance) {
  if (!survey_)
    return {};
  auto start = std::move(*survey_);
  survey_.reset();
  surveyed_ = instance.now;
  requested_pause_ms_.reset();
  if (is_shared_ && start.awaits_peers)
    note_peers(survey.times, start);
  if (!surroundings_.upstream.has_actor)
    rounds_.forget_upstream();
  // Records that await their turn are not blocked, so that wait counts as activity.
  if (lanes_ != nullptr && lanes_->is_waiting() && !instance.is_blocked)
    ++waiting_surveys_;
  const own_progress own{.tables = instance.tables,
                         .activity = instance.handled + waiting_surveys_,
                         .has_ask = rounds_.is_stuck() && lanes_ != nullptr && lanes_->has_ask(),
                         .exchanges_records = exchanges_records()};
  if (auto ended = rounds_.add(start, survey, own, instance.now)) {
    lanes_->add_barrier(std::move(*ended), rounds_.ends(), instance.now);
    intake_moved_ = instance.now;
  }
  if (lanes_ != nullptr) {
    const auto& obstacle = rounds_.intake_obstacle();
    lanes_->set_round_behind_transaction(obstacle && obstacle->is_input_transaction);
  }
  return rounds_.take_warnings();
}

} // namespace troupe::worker
