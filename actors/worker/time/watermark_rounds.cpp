#include "actors/worker/time/watermark_rounds.hpp"

#include "runtime/worker/time/actor_graph.hpp"
#include "runtime/worker/time/window_table.hpp"

#include <spdlog/spdlog.h>

namespace troupe::worker {

namespace {

/// A leap that no record refutes counts once no event time has moved for this long.
constexpr std::int64_t leap_quiet_ms = 1'000;
/// A source without new records commits its progress this often.
constexpr std::int64_t source_commit_interval_ms = 400;

bool has_open_due_event(stored_time& times) { return times.event_due_ms().value_or(INT64_MAX) <= times.watermark(); }

void mark_next_window(state_store& stores, crash_mark& mark) {
  for (auto* table : stores.reserved_tables())
    if (const auto row = table->name().starts_with(window_table_prefix) ? table->earliest() : std::nullopt)
      if (const auto open = parse_window(*row); mark.open_end == 0 || open.end_ms < mark.open_end) {
        mark.open_start = open.start_ms;
        mark.open_end = open.end_ms;
      }
}

} // namespace

void watermark_rounds::load(const client::offset_map& committed, call_state& state) {
  if (!instance_.actor->has_changelog())
    return;
  for (const auto& [input, position] : committed) {
    const auto mark = parse_crash_mark(position.metadata);
    for (const auto word : {&crash_mark::seen, &crash_mark::leap, &crash_mark::events, &crash_mark::closed,
                            &crash_mark::shared, &crash_mark::close})
      committed_.*word = std::max(committed_.*word, mark.*word);
    if (mark.dropped_epoch == instance_.actor->definition.restart_epoch)
      committed_.dropped = std::max(committed_.dropped, mark.dropped);
  }
  instance_.history->status->update([this](instance_status& status) {
    status.dropped_late_records = std::max(status.dropped_late_records, static_cast<std::uint64_t>(committed_.dropped));
  });
  state.times.input = {committed_.seen, committed_.leap};
  state.has_record_events = committed_.events != 0;
  state.has_rounds = instance_.image && !instance_.actor->definition.inputs.empty();
}

void watermark_rounds::follow_graph() {
  const auto& actor = *instance_.actor;
  auto graph = actor.actors ? actor.actors->graph() : nullptr;
  if (graph == graph_)
    return;
  graph_ = std::move(graph);
  has_upstream_ = !graph_->upstream_of(actor.definition.name).empty();
  has_timed_downstream_ =
      std::ranges::any_of(graph_->downstream_of(actor.definition.name), &actor_graph::actor::may_use_event_time);
}

void watermark_rounds::update(call_state& state, const progress_times& reached, bool has_gap) {
  follow_graph();
  auto& times = state.times;
  is_shared_ = state.shares_watermark;
  times.set_progress(reached.handled_ms, has_gap || has_upstream_ || instance_.actor->type.traits().closes_in_rounds
                                             || (is_shared_ && !state.settings.merges_forwarded));
  times.settled_ms = has_upstream_ ? reached.settled_ms : INT64_MAX;
  confirm_leap(state, reached.settled_ms);
  if (committed_.close > 0 && !closing_ms_ && reached.settled_ms != INT64_MIN)
    closing_ms_ = times.closing_watermark_ms(committed_.close);
  state.progress.shared_watermark_ms = std::max(reached.event_ms, closing_ms_.value_or(0));
  const auto watermark_ms = times.watermark();
  has_watermark_ = watermark_ms.has_value();
  latest_ms_ = times.input.latest_ms;
  times.idle_limit_ms = INT64_MAX;
  const auto idle_ms = has_upstream_ ? times.idle_due_ms().value_or(INT64_MAX) : INT64_MAX;
  // An upstream window that records have already passed is not what they come from, so it holds nothing.
  if (const auto open = reached.open_ms.lower_bound(watermark_ms.value_or(0));
      open != reached.open_ms.end() && idle_ms <= reached.settled_ms)
    times.idle_limit_ms = *open;
  wants_round_ = std::max(latest_ms_, shared_ms_) > std::max(watermark_ms.value_or(INT64_MAX), reached.event_ms)
                 || times.input.leap_ms != 0 || (committed_.close > 0 && !closing_ms_) || idle_ms <= state.wall_ms();
}

void watermark_rounds::confirm_leap(call_state& state, std::int64_t settled_ms) {
  auto& clock = state.times.input;
  if (clock.leap_ms == 0)
    return;
  if (const std::array now{clock.latest_ms, shared_ms_, clock.leap_ms}; std::exchange(quiet_times_, now) != now)
    quiet_since_ms_ = state.wall_ms();
  if (settled_ms < quiet_since_ms_ + leap_quiet_ms && clock.leap_ms > shared_ms_ + event_time_leap_ms)
    return;
  clock.advance(clock.leap_ms);
  has_confirmed_leap_ = true;
}

/// A round through the upstream costs more requests, so it begins only when there is a time to take effect.
std::optional<std::int64_t> watermark_rounds::begin_round() const {
  if (!wants_round_ && (has_upstream_ || !follows_others()))
    return std::nullopt;
  return has_watermark_ ? latest_ms_ : 0;
}

void watermark_rounds::add(const input_survey& survey, round_start& start) {
  if (!is_shared_ || !start.awaits_peers)
    return;
  shared_ms_ = std::max(shared_ms_, survey.event_ms);
  if (start.event_ms)
    start.event_ms = std::max(*start.event_ms, shared_ms_);
}

// --- commits ---

bool watermark_rounds::has_closed_on_request(call_state& state) const {
  return committed_.close > 0 && closing_ms_ && !state.trails_shared_watermark() && !has_open_due_event(state.times);
}

bool watermark_rounds::has_news(call_state& state) {
  if (state.reached_ms == 0 || state.has_rounds)
    return has_confirmed_leap_ || has_closed_on_request(state);
  follow_graph();
  return has_timed_downstream_
         && (committed_.reached == 0 || std::abs(state.reached_ms - committed_.reached) >= source_commit_interval_ms);
}

crash_mark watermark_rounds::marks(call_state& state) {
  auto& times = state.times;
  const auto watermark_ms = times.watermark();
  const auto has_rounds =
      state.has_rounds && watermark_ms && (times.is_held() || state.shares_watermark || committed_.closed > 0);
  const auto& actor = instance_.actor->definition;
  const auto dropped = static_cast<std::int64_t>(instance_.history->status->get().dropped_late_records);
  if (dropped > 0 && committed_.dropped == 0)
    spdlog::warn("actor {}: instance {} has dropped late records: raise `grace`, or name a `late` topic", actor.name,
                 instance_.number);
  has_confirmed_leap_ = false;
  committed_ = {.seen = times.input.latest_ms,
                .leap = times.input.leap_ms,
                .events = state.has_record_events ? 1 : 0,
                .closed = has_rounds ? std::max<std::int64_t>(
                              std::min(*watermark_ms, times.event_due_ms().value_or(INT64_MAX) - 1), 1)
                                     : 0,
                .shared = has_rounds && state.shares_watermark ? 1 : committed_.shared,
                .reached = has_timed_downstream_ ? state.reached_ms : 0,
                .close = has_closed_on_request(state) ? 0 : committed_.close,
                .dropped = dropped,
                .dropped_epoch = dropped > 0 ? actor.restart_epoch : 0};
  mark_next_window(state.stores, committed_);
  return committed_;
}

} // namespace troupe::worker
