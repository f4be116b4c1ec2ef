#include "runtime/worker/time/watermark.hpp"

#include "runtime/worker/time/window_table.hpp"

#include <algorithm>

namespace troupe::worker {

namespace {

/// A time this close to the clock needs no second record to confirm it.
constexpr std::int64_t live_record_max_ms = 60'000;
constexpr std::int64_t leap_quiet_ms = 1'000;

} // namespace

watermark::movement watermark::mode() const {
  const auto is_out_of_order = seen_.has_gap || seen_.has_upstream || (is_shared_ && !settings_.merges_forwarded);
  return has_rounds_ && (is_out_of_order || settings_.closes_in_rounds) ? movement::by_rounds : movement::by_records;
}

void watermark::start(const watermark_settings& settings, bool is_shared, std::int64_t wall_ms) {
  settings_ = settings;
  is_shared_ = is_shared;
  times_.set_progress(times_.handled_ms(), mode() == movement::by_rounds);
  times_.restore_activity(wall_ms);
}

void watermark::share() {
  is_shared_ = true;
  times_.set_progress(times_.handled_ms(), mode() == movement::by_rounds);
}

result<void> watermark::begin(std::optional<std::int64_t> record_ms, std::int64_t wall_ms) {
  if (!is_shared_ && !settings_.repartitions) // the earlier records were no events
    times_.input = {};
  return times_.start_watermark(record_ms, wall_ms);
}

// --- records ---

bool watermark::observe(const record& input, std::int64_t wall_ms, const look_ahead& next) {
  has_event_ = true;
  const auto watermark_ms = times_.is_used() ? times_.watermark() : std::nullopt;
  if (!watermark_ms && !settings_.has_repartition_topic)
    return false;
  if ((!input.has_counted && !move_clock(input, wall_ms, next)) || !watermark_ms)
    return false;
  times_.note_event(input.is_ask);
  if (const auto confirmed_ms = std::min(input.time_ms, times_.input.latest_ms); confirmed_ms > *watermark_ms)
    times_.observe(confirmed_ms, confirmed_ms);
  if (times_.is_held())
    relieve_stores(input.time_ms);
  return true;
}

void watermark::observe_forwarded(const record& input, std::int64_t wall_ms, const look_ahead& next) {
  has_event_ = true;
  move_clock(input, wall_ms, next);
}

/// A result has the time of the clock, which would make records late that are events too, and are behind it.
void watermark::note_result_event(std::int64_t time_ms) {
  if (has_record_events_)
    return;
  has_event_ = true;
  times_.input.advance(time_ms);
  if (!has_rounds_)
    times_.observe(time_ms, time_ms);
}

/// A round keeps all windows of a backlog open. Near the limit of the stores, records close the oldest ones instead.
void watermark::relieve_stores(std::int64_t time_ms) {
  if (std::cmp_less(stores_.size_bytes(), settings_.store_limit_bytes / 4 * 3))
    return;
  if (const auto due_ms = times_.event_due_ms(); due_ms > times_.watermark() && due_ms <= time_ms) {
    times_.set_watermark(*due_ms);
    has_relieved_ = true;
  }
}

void watermark::end_step(std::int64_t wall_ms) {
  if (!std::exchange(has_event_, false) || !times_.is_used())
    return;
  times_.note_activity(wall_ms);
  stores_.accept();
}

// --- leaps ---

void event_clock::advance(std::int64_t time_ms) {
  if (time_ms > latest_ms) {
    pace_ms = latest_ms > 0 ? time_ms - latest_ms : 0;
    latest_ms = time_ms;
  }
  if (leap_ms != 0 && leap_ms <= latest_ms + event_time_leap_ms)
    advance(std::exchange(leap_ms, 0));
}

/// A record may be noted several times, so an equal time confirms nothing.
void event_clock::note(std::int64_t time_ms, std::size_t partition) {
  if (is_leap(time_ms) && time_ms >= leap_ms) {
    leap_partition = partition;
    if (const auto earlier_ms = std::exchange(leap_ms, time_ms); earlier_ms != time_ms)
      advance(earlier_ms);
    return;
  }
  advance(time_ms);
  if (leap_partition.value_or(partition) == partition)
    leap_ms = 0;
}

/// False if the time is taken for a mistake. If records move the watermark, a leap is judged at once where possible, so
/// that windows close before its record.
bool watermark::move_clock(const record& input, std::int64_t wall_ms, const look_ahead& next) {
  auto& clock = times_.input;
  const auto time_ms = input.time_ms;
  if (time_ms < 0 || (time_ms > clock.latest_ms && time_ms > wall_ms + event_time_ahead_max_ms))
    return false;
  if (clock.is_leap(time_ms)) {
    const auto watermark_ms = times_.watermark();
    auto is_trusted =
        !has_rounds_ || (watermark_ms ? time_ms <= *watermark_ms + event_time_leap_ms : !settings_.takes_windows);
    if (!is_trusted && !times_.is_held()) {
      const auto next_ms = next();
      if (next_ms >= 0 && next_ms < time_ms - event_time_leap_ms)
        return false;
      is_trusted = next_ms >= 0 || clock.latest_ms == 0 || std::abs(time_ms - wall_ms) < live_record_max_ms;
    }
    if (is_trusted)
      clock.advance(time_ms);
  }
  if (clock.leap_ms == 0 && !clock.is_leap(time_ms))
    clock.advance(time_ms);
  else
    clock.note(time_ms, sequence_of(input));
  return true;
}

void watermark::note_read(std::size_t partition, std::int64_t offset, std::string_view key) {
  if (!seen_.has_source)
    return;
  auto& last = last_records_[partition];
  if (const auto key_hash = std::hash<std::string_view>{}(key); last.offset != offset)
    last = {offset, key_hash, key_hash == last.key_hash ? 0 : last.key_changes + 1};
}

/// Only a record of the same sequence refutes a leap. That is usually its partition. But a source sends its files in
/// turn, each under its own key, so where a source's keys come in runs, each key is a sequence.
std::size_t watermark::sequence_of(const record& input) const {
  const auto last = last_records_.find(input.partition);
  if (last == last_records_.end() || input.has_come_back)
    return input.partition;
  const auto& clock = times_.input;
  const auto file = input.partition + last->second.key_hash;
  const auto is_new_leap = clock.is_leap(input.time_ms) && input.time_ms >= clock.leap_ms;
  return clock.leap_partition == file || (is_new_leap && last->second.key_changes < 2) ? file : input.partition;
}

/// The first time of all has nothing to be wrong against, and a time near the clock is no mistake.
void watermark::judge_leap(std::int64_t settled_ms) {
  auto& clock = times_.input;
  const shared_times now{latest_ms(), clock.leap_ms};
  if (std::exchange(quiet_, now) != now)
    quiet_since_ms_ = seen_.wall_ms;
  const auto is_confirmed = now.leap_ms <= seen_.peers.latest_ms + event_time_leap_ms && seen_.peers.latest_ms > 0;
  const auto is_quiet = settled_ms >= quiet_since_ms_ + leap_quiet_ms;
  if (now.leap_ms == 0 || now == lone_ || !(is_confirmed || is_quiet || is_leap_lone()))
    return;
  has_judged_leap_ = true;
  if (is_confirmed || now.latest_ms == 0 || std::abs(now.leap_ms - seen_.wall_ms) <= event_time_leap_ms)
    clock.advance(now.leap_ms);
  else if (!is_leap_lone())
    lone_ = now;
  else if (now.latest_ms > lone_.latest_ms)
    clock.leap_ms = 0;
}

// --- rounds ---

void watermark::load(const crash_mark& committed) {
  committed_ = committed;
  times_.input = {committed.seen, committed.leap};
  if (committed.lone > 0)
    lone_ = {seen_.peers.latest_ms = committed.lone, committed.leap};
  close_ms_ = committed.close;
  has_record_events_ = committed.events != 0;
  has_rounds_ = true;
}

void watermark::request_closing(std::int64_t end_ms) {
  close_ms_ = end_ms;
  closing_ms_.reset();
}

round_request watermark::update(const progress_times& reached, const watermark_surroundings& seen) {
  const auto peers_ms = std::max(seen_.peers.latest_ms, seen.peers.latest_ms);
  seen_ = seen;
  seen_.peers.latest_ms = peers_ms;
  times_.set_progress(reached.handled_ms, mode() == movement::by_rounds);
  times_.settled_ms = seen.has_upstream ? reached.settled_ms : INT64_MAX;
  judge_leap(reached.settled_ms);
  if (close_ms_ > 0 && !closing_ms_ && reached.settled_ms != INT64_MIN)
    closing_ms_ = times_.closing_watermark_ms(close_ms_);
  const auto watermark_ms = times_.watermark();
  round_ms_ = reached.event_ms;
  round_began_ms_ = reached.settled_ms;
  const auto own_leap_ms = is_leap_lone() ? lone_.leap_ms : 0;
  times_.idle_from_ms = lone_ms_ = std::max(own_leap_ms, round_ms_ >= latest_ms() ? reached.leap_ms : 0);
  // An upstream window that the watermark has already passed holds nothing. Nor does one whose result will be stamped
  // with the clock, unless this actor reads times from values.
  const auto open = reached.open_ms.lower_bound(watermark_ms.value_or(0));
  const auto open_ms = seen.has_upstream && open != reached.open_ms.end() ? open->first : INT64_MAX;
  limit_ms_ = settings_.has_time_of || seen.has_stamping_upstream ? open_ms : INT64_MAX;
  times_.idle_limit_ms = INT64_MAX;
  const auto idle_ms = seen.has_upstream ? times_.idle_due_ms().value_or(INT64_MAX) : INT64_MAX;
  if (idle_ms <= reached.settled_ms)
    times_.idle_limit_ms = open_ms;
  const auto due_ms = times_.event_due_ms().value_or(INT64_MAX);
  const auto is_limited = due_ms > limit_ms_ && due_ms <= std::max(round_ms_, lone_ms_);
  const auto has_new_time = latest_ms() > std::max(watermark_ms.value_or(INT64_MAX), round_ms_)
                            || (seen.peers.leap_ms > lone_ms_ && due_ms <= seen.peers.leap_ms);
  return {.is_wanted = has_new_time || is_limited || is_leap_pending() || (close_ms_ > 0 && !closing_ms_)
                       || idle_ms <= seen.wall_ms || settled_ms() <= asked_ms_,
          .follows_others = is_shared_ && watermark_ms,
          .latest_ms = watermark_ms ? times_.input.latest_ms : 0,
          .open_actor = is_limited ? open->second : ""};
}

/// A lone leap moves it only from one due time to the next, so that a wrong time makes no later window late.
std::int64_t watermark::next_ms() {
  const auto due_ms = lone_ms_ > 0 ? times_.event_due_ms().value_or(INT64_MAX) : INT64_MAX;
  const auto leap_ms = due_ms <= std::min(lone_ms_, limit_ms_) ? due_ms : 0;
  return std::max({std::min(round_ms_, limit_ms_), leap_ms, closing_ms_.value_or(0)});
}

bool watermark::is_behind() { return times_.watermark().value_or(INT64_MAX) < next_ms(); }

void watermark::catch_up(std::int64_t wall_ms, std::optional<std::int64_t> idle_ms) {
  if (latest_ms() > std::max(round_ms_, lone_.latest_ms)) // a record of this step has ended the quiet
    times_.idle_from_ms = lone_ms_ = 0;
  if (is_behind()) {
    times_.set_watermark(next_ms());
    times_.note_activity(wall_ms);
  }
  if (idle_ms)
    times_.advance_idle(*idle_ms);
  stores_.accept();
}

// --- reports and commits ---

std::int64_t watermark::settled_ms() {
  const auto needs_rounds = (times_.is_held() || is_shared_ || lone_ms_ > 0) && times_.event_due_ms();
  if (!has_rounds_ || !(needs_rounds || is_leap_pending()))
    return INT64_MAX;
  return is_leap_pending() || has_work() ? 0 : std::max<std::int64_t>(round_began_ms_, 0);
}

std::int64_t watermark::closed_ms() {
  const auto watermark_ms = times_.watermark().value_or(0);
  return has_work() ? std::min(watermark_ms, times_.event_due_ms().value_or(INT64_MAX) - 1)
                    : std::max(watermark_ms, round_ms_);
}

bool watermark::has_news() {
  const auto is_limited = round_ms_ > limit_ms_ && committed_.closed > 0;
  return has_judged_leap_ || has_closed_on_request() || (is_limited && closed_ms() > committed_.closed);
}

/// Later actors cannot hold their watermarks at a start that this one's own outputs have passed.
void watermark::mark_next_window(crash_mark& mark) {
  for (auto* table : stores_.reserved_tables())
    if (const auto row = table->name().starts_with(window_table_prefix) ? table->earliest() : std::nullopt)
      if (const auto open = parse_window(*row); mark.open_end == 0 || open.end_ms < mark.open_end) {
        mark.open_start = passed_on_ms_ >= open.start_ms ? open.end_ms : open.start_ms;
        mark.open_end = open.end_ms;
      }
}

crash_mark watermark::marks() {
  const auto follows_rounds =
      has_rounds_ && times_.watermark() && (times_.is_held() || is_shared_ || committed_.closed > 0);
  has_judged_leap_ = false;
  if (has_closed_on_request())
    close_ms_ = 0;
  committed_ = {.seen = times_.input.latest_ms,
                .leap = times_.input.leap_ms,
                .events = has_record_events_ ? 1 : 0,
                .closed = follows_rounds ? std::max<std::int64_t>(closed_ms(), 1) : 0,
                .shared = follows_rounds && is_shared_ ? 1 : committed_.shared,
                .close = close_ms_,
                .lone = is_leap_lone() ? lone_.latest_ms : 0};
  mark_next_window(committed_);
  return committed_;
}

} // namespace troupe::worker
