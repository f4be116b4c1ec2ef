// Only for programs written against 0.8.0 or earlier: event_clock and stored_time, whose times are integers.
#include "runtime/worker/time/idleness.hpp"
#include "runtime/worker/time/leap_detector.hpp"
#include "runtime/worker/time/stored_time.hpp"

namespace troupe::worker {

namespace {

template <class Instant>
std::optional<Instant> instant_unless(std::int64_t time_ms, std::int64_t none_ms) {
  if (time_ms == none_ms)
    return std::nullopt;
  return Instant{time_ms};
}

input_clock typed_clock(const event_clock& clock) {
  return {instant_unless<event_instant>(clock.latest_ms, 0), instant_unless<event_instant>(clock.leap_ms, 0),
          clock.leap_partition, clock.pace_ms};
}

event_clock released_clock(const input_clock& clock) {
  return {to_ms(clock.latest).value_or(0), to_ms(clock.leap).value_or(0), clock.leap_sequence, clock.pace_ms};
}

wall_bound bound_at(std::int64_t time_ms) { return wall_bound{wall_instant{time_ms}}; }

} // namespace

void event_clock::advance(std::int64_t time_ms) {
  auto clock = typed_clock(*this);
  clock.advance(event_instant{time_ms});
  *this = released_clock(clock);
}

void event_clock::note(std::int64_t time_ms, std::size_t partition) {
  auto clock = typed_clock(*this);
  clock.note(event_instant{time_ms}, partition);
  *this = released_clock(clock);
}

struct stored_time::parts {
  explicit parts(state_store& stores) : tables(stores), idle(tables) {}

  time_tables tables;
  idleness idle;
};

stored_time::stored_time(state_store& stores) : parts_(std::make_shared<parts>(stores)) {}

stored_time::parts& stored_time::limited_parts() {
  parts_->idle.limits = {bound_at(handled_ms_), bound_at(settled_ms), event_instant{idle_limit_ms},
                         event_instant{idle_from_ms}};
  return *parts_;
}

bool stored_time::is_used() { return parts_->tables.is_used(); }

// --- timers ---

result<void> stored_time::schedule(std::string_view key, time_domain domain, std::int64_t due_ms,
                                   std::string_view name) {
  if (domain == time_domain::wall)
    return parts_->tables.schedule({key, name}, wall_instant{due_ms});
  call.is_event = true;
  return parts_->tables.schedule({key, name}, event_instant{due_ms});
}

void stored_time::unschedule(std::string_view key, std::string_view name) { parts_->tables.unschedule({key, name}); }
void stored_time::unschedule_all(std::string_view key) { parts_->tables.unschedule_all(key); }
std::optional<std::int64_t> stored_time::scheduled(std::string_view key) { return parts_->tables.scheduled_ms(key); }
std::size_t stored_time::pending_count() { return parts_->tables.pending_count(); }

// --- the watermark ---

std::optional<std::int64_t> stored_time::watermark() { return to_ms(parts_->tables.watermark()); }
void stored_time::set_watermark(std::int64_t time_ms) { parts_->tables.set_watermark(event_instant{time_ms}); }
bool stored_time::are_events_asks() const noexcept { return parts_->tables.are_events_asks(); }
void stored_time::note_event(bool is_ask) { parts_->tables.note_event(is_ask); }

result<void> stored_time::start_watermark(std::optional<std::int64_t> record_ms, std::int64_t wall_ms) {
  if (watermark())
    return {};
  auto started = parts_->tables.start_watermark();
  if (started && record_ms)
    observe(*record_ms, wall_ms);
  return started;
}

void stored_time::observe(std::int64_t record_ms, std::int64_t wall_ms) {
  if (record_ms > wall_ms + event_time_ahead_max_ms)
    return;
  if (is_held_)
    held_event_ms_ = std::max(held_event_ms_, record_ms);
  else if (record_ms > watermark().value_or(record_ms))
    set_watermark(record_ms);
}

result<void> stored_time::set_idle(std::string_view name, std::int64_t idle_ms) {
  return parts_->tables.set_idle(name, idle_ms);
}

void stored_time::note_activity(std::int64_t wall_ms) { parts_->idle.note_activity(wall_instant{wall_ms}); }
void stored_time::restore_activity(std::int64_t wall_ms) { parts_->idle.start(wall_instant{wall_ms}); }
std::optional<std::int64_t> stored_time::idle_due_ms() { return to_ms(limited_parts().idle.due()); }

void stored_time::advance_idle(std::int64_t wall_ms) {
  if (const auto target = limited_parts().idle.target(wall_instant{wall_ms})) {
    parts_->tables.set_watermark(*target);
    parts_->idle.store();
  }
}

// --- what is due ---

bool stored_time::has_expiring_entries() { return parts_->tables.has_expiring_entries(); }
void stored_time::expire(std::int64_t wall_ms) { parts_->tables.expire(wall_instant{wall_ms}, bound_at(handled_ms_)); }
std::optional<std::int64_t> stored_time::timer_due_ms() { return to_ms(parts_->tables.timer_due()); }
std::optional<std::int64_t> stored_time::request_due_ms() { return to_ms(parts_->tables.request_due()); }
bool stored_time::has_result() { return parts_->tables.has_result(); }
bool stored_time::has_due_event() { return parts_->tables.has_due_event(); }
std::optional<std::int64_t> stored_time::event_due_ms() { return to_ms(parts_->tables.event_due()); }

std::optional<std::int64_t> stored_time::wall_due_ms(std::int64_t expiry_delay_ms) {
  return earlier_of(timer_due_ms(), expiry_due_ms(expiry_delay_ms));
}

std::optional<std::int64_t> stored_time::expiry_due_ms(std::int64_t delay_ms) {
  const auto due = parts_->tables.expiry_due(bound_at(handled_ms_));
  if (!due)
    return std::nullopt;
  return due->value() + delay_ms;
}

std::optional<due_row> stored_time::take_due(std::optional<std::int64_t> wall_ms) {
  return wall_ms ? parts_->tables.take_due(wall_instant{*wall_ms}) : parts_->tables.take_due_event();
}

std::optional<due_row> stored_time::find_due(std::string_view key, const key_deadlines& until) {
  return parts_->tables.find_due(key, {wall_instant{until.timers_ms}, event_instant{until.event_timers_ms},
                                       event_instant{until.windows_ms}, bound_at(until.results_ms)});
}

std::int64_t stored_time::closing_watermark_ms(std::int64_t end_ms) {
  return std::max<std::int64_t>(to_ms(parts_->tables.closing_watermark(event_instant{end_ms})).value_or(0), 0);
}

} // namespace troupe::worker
