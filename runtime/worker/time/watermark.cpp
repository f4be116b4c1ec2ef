#include "runtime/worker/time/watermark.hpp"

#include "runtime/worker/time/invariants.hpp"

namespace troupe::worker {

bool watermark::moves_by_rounds() const {
  if (!has_rounds_)
    return false;
  const auto has_unmerged_forwarding = is_shared_ && !settings_.merges_forwarded;
  const auto is_out_of_order = surroundings_.has_gap || surroundings_.upstream.has_actor || has_unmerged_forwarding;
  return is_out_of_order || settings_.closes_in_rounds;
}

void watermark::start(const watermark_settings& settings, bool is_shared, wall_instant now) {
  settings_ = settings;
  is_shared_ = is_shared;
  idleness_.start(now);
}

result<void> watermark::begin(std::optional<event_instant> record_time, wall_instant now) {
  // The earlier records were no events. But where records are exchanged, their times count for other instances.
  if (!is_shared_ && !settings_.repartitions)
    leaps_.forget_times();
  if (tables_.watermark())
    return {};
  auto started = tables_.start_watermark();
  if (started && is_reached(record_time, as_event_time(now) + event_time_ahead_max_ms))
    follow_record(event_epoch, *record_time, now);
  return started;
}

void watermark::move_forward(event_instant current, event_instant time) {
  CHECK_INSTANCE(time > current, "the watermark only moves forward");
  tables_.set_watermark(time);
}

// --- records ---

void watermark::note_read(std::size_t partition, std::int64_t offset, std::string_view key) {
  if (surroundings_.upstream.has_source) // so it moves by rounds
    leaps_.note_key(partition, offset, key);
}

bool watermark::advance(const record& input, wall_instant now, const look_ahead& next) {
  has_event_ = true;
  if (input.is_forwarded)
    return count_time(input, now, next);
  const auto current = tables_.is_used() ? tables_.watermark() : std::nullopt;
  // An instance without a watermark still counts times if other instances may follow them.
  if (!current && !settings_.has_repartition_topic)
    return false;
  if (!input.has_counted && !count_time(input, now, next))
    return false;
  if (!current)
    return false;
  tables_.note_event(input.is_ask);
  // A leap that is not confirmed is beyond latest().
  follow_record(*current, std::min(input.time, latest().value_or(event_epoch)), now);
  return true;
}

void watermark::note_result_event(event_instant time) {
  // A result has the time of the clock, which would make records late that are events too, and are behind it.
  if (has_record_events_)
    return;
  has_event_ = true;
  leaps_.trust(time);
  if (has_rounds_) // the next round moves it, after the records that have entered before
    return;
  if (const auto current = tables_.watermark(); current && time > current)
    move_forward(*current, time);
}

/// False if the time is taken for a mistake.
bool watermark::count_time(const record& input, wall_instant now, const look_ahead& next) {
  if (!leaps_.is_plausible(input.time, now))
    return false;
  if (leaps_.is_leap(input.time)) {
    if (trusts_leap(input.time)) {
      leaps_.trust(input.time);
    } else if (!moves_by_rounds()) {
      // The windows must close before this record is handled, so the judgement cannot wait for later records.
      if (!leaps_.judge_by_next(input.time, next(), now))
        return false;
    }
  }
  leaps_.add(input.time, input.source);
  return true;
}

bool watermark::trusts_leap(event_instant time) {
  if (!has_rounds_) // nothing would judge it later
    return true;
  if (const auto current = tables_.watermark()) // idleness or another instance may have moved it near this time
    return time <= *current + event_time_leap_ms;
  return !settings_.takes_windows; // then no record can be late
}

void watermark::follow_record(event_instant current, event_instant time, wall_instant now) {
  // The records behind one from a fast clock may be a backlog, so even the clock's time has to wait for a round.
  if (moves_by_rounds() || (has_rounds_ && time > as_event_time(now)))
    return;
  if (const auto reached = std::min(time, as_event_time(now)); reached > current)
    move_forward(current, reached);
}

void watermark::end_step(wall_instant now) {
  const auto had_event = std::exchange(has_event_, false);
  if (!had_event || !tables_.is_used())
    return;
  idleness_.note_activity(now);
  tables_.stores().accept();
}

// --- what rounds allow ---

void watermark::load(const time_mark& committed) {
  committed_ = committed;
  leaps_.load(committed);
  if (committed.lone_while) // otherwise the leap would be judged again before the other instances' times are read
    surroundings_.peers.latest = committed.lone_while;
  close_request_ = committed.close_request;
  has_record_events_ = committed.has_record_events;
  has_rounds_ = true;
}

void watermark::request_closing(event_instant end) {
  close_request_ = end;
  closing_target_.reset();
}

round_request watermark::update(const progress_times& reached, const watermark_surroundings& surroundings) {
  const auto peers_latest = std::max(surroundings_.peers.latest, surroundings.peers.latest);
  surroundings_ = surroundings;
  surroundings_.peers.latest = peers_latest;

  if (leaps_.judge({.now = surroundings.now, .settled = reached.settled, .peers_latest = peers_latest}))
    has_judged_leap_ = true;
  // Only after a round do all the windows exist that the request is meant for.
  if (close_request_ && !closing_target_ && reached.settled)
    closing_target_ = tables_.closing_watermark(last_start_to_close(), *close_request_).value_or(event_epoch);

  round_ = {.began = reached.settled};
  if (reached.settled && reached.latest) // the round has not seen the records that have entered since it began
    round_.latest = std::min(*reached.latest, as_event_time(std::min(*reached.settled, surroundings.now)));
  if (leaps_.is_lone())
    round_.lone_leap = leaps_.leap();
  if (round_.latest >= latest_of_all()) // otherwise a time has moved since, which ends the leap of another instance
    round_.lone_leap = std::max(round_.lone_leap, reached.lone_leap);
  const auto* open = first_open_time(reached.open);
  const auto open_time = open != nullptr ? std::optional{open->first} : std::nullopt;
  // A result that is stamped with the clock cannot be late, unless this actor reads times from values.
  if (settings_.has_time_of || surroundings.upstream.has_stamping)
    round_.open_window = open_time;
  const auto awaits_idle_round = limit_idleness(reached, open_time);

  round_request request{.has_news = has_news()};
  const auto is_held = is_held_by_open_window();
  const auto awaits_closing = close_request_ && !closing_target_;
  request.is_wanted =
      has_new_time() || is_held || leaps_.is_pending() || awaits_closing || awaits_idle_round || is_asked_for_round();
  if (tables_.watermark()) {
    request.follows_others = is_shared_;
    request.latest = latest();
  }
  if (is_held)
    request.open_actor = open->second;
  return request;
}

/// Closing the window of a fast clock would make all punctual records late until then, so only a request that names a
/// time does that. The results of an earlier actor's windows are ahead of the clock because those were closed too.
event_instant watermark::last_start_to_close() const {
  if (close_request_ != end_of_event_time || surroundings_.upstream.has_stamping)
    return end_of_event_time;
  return as_event_time(surroundings_.now);
}

/// Null if there is none. An upstream window that the watermark has already passed holds nothing.
const open_times::value_type* watermark::first_open_time(const open_times& open) {
  if (!surroundings_.upstream.has_actor)
    return nullptr;
  const auto found = open.lower_bound(tables_.watermark().value_or(event_epoch));
  return found != open.end() ? &*found : nullptr;
}

/// True if the idle time is over, and only a round can show that the earlier actors are idle too.
bool watermark::limit_idleness(const progress_times& reached, std::optional<event_instant> open_window) {
  idleness_.limits = {.input_handled = reached.handled, .lone_leap = round_.lone_leap};
  if (!surroundings_.upstream.has_actor)
    return false;
  idleness_.limits.upstream_settled = wall_bound{reached.settled};
  const auto due = idleness_.due();
  // The open windows of a round that began before the idle time ended may have closed since.
  if (is_reached(due, reached.settled))
    idleness_.limits.open_window = open_window;
  return is_reached(due, surroundings_.now);
}

/// Whether a further round would let the watermark move.
bool watermark::has_new_time() {
  const auto current = tables_.watermark();
  if (current && latest_of_all() > std::max(current, round_.latest))
    return true;
  const auto& peers_leap = surroundings_.peers.lone_leap;
  return peers_leap > round_.lone_leap && is_reached(tables_.event_due(), peers_leap);
}

/// Whether the next row would be due, were it not for an open window of an earlier actor.
bool watermark::is_held_by_open_window() {
  if (!round_.open_window)
    return false;
  const auto due = tables_.event_due();
  return due > round_.open_window && is_reached(due, std::max(round_.latest, round_.lone_leap));
}

std::optional<wall_instant> watermark::idle_due() {
  const auto due = idleness_.due();
  if (is_reached(due, surroundings_.now) && !idleness_.limits.upstream_settled.covers(*due))
    return std::nullopt;
  return due;
}

bool watermark::is_asked_for_round() { return round_asked_at_ && !settled().covers(*round_asked_at_ + 1); }

// --- catching up with that ---

/// The furthest that a round, a lone leap or a request to close lets it move.
event_instant watermark::target() {
  auto within_limit = [this](event_instant time) { return std::min(time, round_.open_window.value_or(time)); };
  auto furthest = std::max(event_epoch, within_limit(round_.latest.value_or(event_epoch)));
  // A lone leap moves it only from one due time to the next, so that a wrong time makes no later window late.
  if (round_.lone_leap) {
    const auto due = tables_.event_due();
    if (is_reached(due, within_limit(*round_.lone_leap)))
      furthest = std::max(furthest, *due);
  }
  CHECK_INSTANCE(furthest == event_epoch || furthest == within_limit(furthest),
                 "a round stops at an open window of an earlier actor");
  return std::max(furthest, closing_target_.value_or(event_epoch));
}

bool watermark::is_behind() {
  const auto current = tables_.watermark();
  return current && *current < target();
}

void watermark::catch_up(wall_instant now, std::optional<wall_instant> idle_at) {
  // A record of this step has ended the quiet, so the leap is no longer lone.
  if (latest_of_all() > std::max(round_.latest, leaps_.latest_when_lone())) {
    round_.lone_leap.reset();
    idleness_.limits.lone_leap.reset();
  }
  if (is_behind()) {
    move_forward(*tables_.watermark(), target());
    idleness_.note_activity(now);
  }
  if (const auto idle_target = idle_at ? idleness_.target(*idle_at) : std::nullopt) {
    move_forward(*tables_.watermark(), *idle_target);
    idleness_.store();
  }
  tables_.stores().accept();
}

// --- reports and commits ---

bool watermark::has_work() { return is_behind() || is_reached(tables_.event_due(), tables_.watermark()); }

wall_bound watermark::settled() {
  if (!has_rounds_)
    return wall_bound::unlimited();
  if (leaps_.is_pending()) // its judgement may close windows
    return {};
  const auto depends_on_rounds = moves_by_rounds() || is_shared_ || round_.lone_leap || latest() > tables_.watermark();
  if (!depends_on_rounds) // each record has closed at once what it makes due
    return wall_bound::unlimited();
  const auto may_open_windows =
      surroundings_.upstream.has_delay && settings_.takes_windows; // for the records that it holds
  if (!tables_.event_due() && !may_open_windows)
    return wall_bound::unlimited();
  if (has_work())
    return {};
  return wall_bound{round_.began};
}

event_instant watermark::closed_until() {
  const auto current = tables_.watermark().value_or(event_epoch);
  if (!has_work())
    return std::max(current, round_.latest.value_or(event_epoch));
  const auto due = tables_.event_due();
  return due ? std::min(current, *due - 1) : current;
}

watermark_report watermark::report_and_settle(wall_instant now) {
  round_asked_at_ = now;
  watermark_report report{.settled = settled(), .idle_due = idleness_.due()};
  if (tables_.event_due()) // while it is not settled, anything may yet close
    report.open_from = report.settled.covers_nothing() ? event_epoch : closed_until() + 1;
  return report;
}

bool watermark::has_news() {
  if (has_judged_leap_ || has_closed_on_request())
    return true;
  // While an open window holds the watermark, a round changes no row, but later actors wait to learn that it has ended.
  const auto is_limited = round_.open_window && round_.latest > round_.open_window;
  return is_limited && committed_.closed_until && closed_until() > committed_.closed_until;
}

time_mark watermark::marks() {
  has_judged_leap_ = false;
  if (has_closed_on_request())
    close_request_.reset();
  time_mark mark{.latest = latest(),
                 .leap = leaps_.leap(),
                 .close_request = close_request_,
                 .next_window = tables_.next_window(),
                 .has_record_events = has_record_events_,
                 .is_shared = committed_.is_shared};
  if (leaps_.is_lone())
    mark.lone_while = leaps_.latest_when_lone();
  // Later actors cannot hold their watermarks at a start that this one's own outputs have passed.
  if (mark.next_window && latest_output_ >= mark.next_window->start)
    mark.next_window->start = mark.next_window->end;
  // Once later actors wait for `closed_until`, every commit keeps it current, whatever the mode has become.
  const auto depends_on_rounds = moves_by_rounds() || is_shared_ || committed_.closed_until;
  if (has_rounds_ && tables_.watermark() && depends_on_rounds) {
    mark.closed_until = storable(closed_until());
    mark.is_shared = mark.is_shared || is_shared_;
  }
  committed_ = mark;
  return mark;
}

} // namespace troupe::worker
