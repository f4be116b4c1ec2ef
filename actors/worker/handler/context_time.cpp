// The out-of-line parts of stored timers, windows and joins.
#include "actors/worker/handler/dead_letters.hpp"
#include "actors/worker/handler/instance_time.hpp"
#include "runtime/base/text.hpp"
#include "runtime/worker/placement/homes.hpp"
#include "runtime/worker/time/join_table.hpp"
#include "runtime/worker/time/window_table.hpp"

#include <troupe/join.hpp>

namespace troupe {

namespace {

std::int64_t checked_span_ms(const std::string& name, const char* what, std::chrono::milliseconds span,
                             std::int64_t min_ms) {
  if (span.count() < min_ms || span > worker::timer_delay_max)
    throw std::invalid_argument{"windows '" + name + "': the " + what + " is " + std::to_string(span.count())
                                + " ms, but must be between " + std::to_string(min_ms) + " ms and 100 years"};
  return span.count();
}

void check_record_time(std::int64_t time_ms, std::int64_t wall_ms) {
  if (time_ms < 0)
    throw std::out_of_range{"the record's time is " + std::to_string(time_ms) + ", so it belongs to no window"};
  if (time_ms > wall_ms + worker::event_time_ahead_max_ms)
    throw std::out_of_range{"the record's time " + std::to_string(time_ms)
                            + " is more than an hour ahead of the clock (" + std::to_string(wall_ms)
                            + "): times are milliseconds since 1970"};
}

void note_late(worker::call_state& state, context& in, const message& input, const window_options& options) {
  const auto time_ms = state.record_time_ms.value_or(input.timestamp());
  ++state.tentative_late_records;
  if (!options.late.empty())
    in.send(options.late, input.forwarded());
  else if (state.settings.definition.late_records == metadata::actor_late_records::keep)
    worker::keep_late_record(state, input,
                             "the record is late: its time is " + std::to_string(in.watermark() - time_ms)
                                 + " ms behind the watermark");
  else
    ++state.time().call.dropped_late_records;
}

/// The stored idle time of the windows says whether their input was live before.
bool is_live(worker::call_state& state, const std::string& name, const worker::windowed_record& record,
             worker::event_instant watermark) {
  auto& time = state.time();
  return time.liveness.add(record, time.tables.has_idle(name), watermark, worker::wall_now(state));
}

/// The watermark by which records are late for these windows.
std::int64_t watermark_for(worker::call_state& state, worker::window_table& windows, const std::string& name,
                           std::int64_t watermark_ms) {
  auto known = state.window_floors.find(name);
  if (known == state.window_floors.end()) {
    const auto floor_ms = windows.apply_grace(state.time().tables.watermark().value_or(worker::event_epoch).value());
    worker::require_stored(state.stores, floor_ms);
    known = state.window_floors.emplace(name, *floor_ms).first;
  }
  return std::max(watermark_ms, known->second);
}

/// A timer that a repeated input sets must fire between the same inputs as it did the first time.
std::int64_t start_of_delay_ms(const message* record, std::int64_t now_ms) {
  const auto is_repeat = record != nullptr && record->timestamp() >= 0 && record->header(repeat_header);
  return is_repeat ? std::min(record->timestamp(), now_ms) : now_ms;
}

} // namespace

// --- stored timers ---

void context::schedule_encoded(std::string_view key, const timer_time& when, std::string_view name) {
  require_stores();
  if (!state_->takes_timers)
    detail::reject_use(*this, "schedule() needs a handler with expired(const troupe::timer&, troupe::context&)");
  if (state_->settings.is_entity && state_->key && *state_->key != key && !state_->has_warned)
    state_->warn_once(state_->quoting("an entity has set a timer with another key",
                                      "entity '" + printable(*state_->key) + "' has set a timer with the key '"
                                          + printable(key) + "'")
                      + ", which calls another entity and may create it: use context.schedule_named() for a second "
                        "timer, or context.tell() for another entity");
  auto& time = state_->time();
  const auto cause = state_->causes.to_store(*state_, worker::cause_kind::timer);
  if (const auto* event = std::get_if<event_time>(&when)) {
    watermark(); // starts it
    time.call.is_event = true;
    return worker::require_stored(state_->stores,
                                  time.tables.schedule({key, name}, worker::event_instant{event->ms}, cause));
  }
  const auto* wall = std::get_if<wall_time>(&when);
  const worker::wall_instant due{wall != nullptr
                                     ? wall->ms
                                     : start_of_delay_ms(state_->record, now())
                                           + worker::bounded_delay(std::get<std::chrono::milliseconds>(when)).count()};
  worker::require_stored(state_->stores, time.tables.schedule({key, name}, due, cause));
}

void context::schedule_named(std::string_view name, const timer_time& when) { schedule_encoded(key(), when, name); }

void context::unschedule_named(std::string_view name) {
  require_stores();
  state_->time().tables.unschedule({key(), name});
}

void context::unschedule_encoded(std::string_view key) {
  require_stores();
  state_->time().tables.unschedule({key});
}

std::optional<std::int64_t> context::scheduled_encoded(std::string_view key) {
  require_stores();
  return state_->time().tables.scheduled_ms(key);
}

std::int64_t context::watermark() {
  require_turn();
  auto& time = state_->time();
  if (const auto known = time.tables.watermark()) {
    if (!time.event_time.is_shared() || !state_->key)
      return known->value();
    // A rescale may have brought the key from an instance whose watermark was further.
    return std::max(known->value(), worker::watermark_floor_ms(state_->stores, *state_->key));
  }
  require_stores();
  const auto record_time = worker::to_instant<worker::event_instant>(state_->record_time_ms);
  worker::require_stored(state_->stores, time.event_time.begin(record_time, worker::wall_instant{now()}));
  return time.tables.watermark()->value();
}

void context::report_progress(std::int64_t wall_ms) {
  require_turn();
  state_->tentative_reached_ms = std::max<std::int64_t>(wall_ms, 1);
}

// --- windows ---

detail::byte_windows::byte_windows(std::string name, std::chrono::milliseconds size,
                                   std::optional<std::chrono::milliseconds> advance, window_options options)
    : name_(std::move(name)), table_name_(std::string{worker::window_table_prefix} + name_),
      size_ms_(checked_span_ms(name_, advance ? "size" : "gap", size, 1)),
      advance_ms_(advance ? checked_span_ms(name_, "advance", *advance, 1) : 0), options_(std::move(options)) {
  checked_span_ms(name_, "grace period", options_.grace, 0);
  checked_span_ms(name_, "idle time", options_.idle, 0);
  if (advance && (advance_ms_ > size_ms_ || size_ms_ > advance_ms_ * worker::overlapping_windows_max))
    throw std::invalid_argument{"windows '" + name_ + "': the size must be 1 to "
                                + std::to_string(worker::overlapping_windows_max) + " times the advance"};
}

bool detail::byte_windows::add(std::string_view key, const message& input, context& in, const aggregator& aggregate,
                               const bounds& given) const {
  auto& state = *in.state_;
  auto& table = in.store_table(table_name_);
  if (!state.takes_windows)
    reject_use(in, "windows '" + name_ + "' need a handler with closed(const troupe::window&, troupe::context&)");
  const auto time_ms = state.record_time_ms.value_or(input.timestamp());
  check_record_time(time_ms, state.wall_ms());
  state.time().call.is_event = true;
  const auto watermark_ms = in.watermark();
  auto idle_ms = options_.idle.count();
  if (idles_only_when_live_) {
    auto end_ms = advance_ms_ > 0 ? time_ms / advance_ms_ * advance_ms_ + size_ms_ : time_ms + size_ms_;
    if (!given.empty())
      end_ms = std::ranges::max(given).second;
    const worker::windowed_record record{worker::event_instant{time_ms}, worker::event_instant{end_ms},
                                         worker::wall_instant{input.timestamp()}};
    if (!is_live(state, name_, record, worker::event_instant{watermark_ms}))
      idle_ms = 0;
  }
  worker::require_stored(state.stores, state.time().tables.set_idle(name_, idle_ms));
  const byte_store from{table};
  worker::window_table windows{table, {size_ms_, advance_ms_, options_.grace.count()}};
  const auto closing_ms = watermark_for(state, windows, name_, watermark_ms);
  auto added = windows.add(
      key, time_ms, closing_ms, [&](const auto& values) { return aggregate(from, values); }, given);
  worker::require_stored(state.stores, added);
  if (!*added || windows.misses_window(time_ms, closing_ms, given))
    note_late(state, in, input, options_);
  return *added;
}

void detail::byte_windows::apply_options(context& in) const {
  auto& state = *in.state_;
  auto& table = in.store_table(table_name_);
  auto& time = state.time();
  time.has_default_idle |= idles_only_when_live_;
  if (table.size() == 0)
    return;
  if (!idles_only_when_live_ || time.tables.has_idle(name_))
    worker::require_stored(state.stores, time.tables.set_idle(name_, options_.idle.count()));
  worker::require_stored(
      state.stores,
      worker::window_table{table, {size_ms_, advance_ms_, options_.grace.count()}}.apply_grace(in.watermark()));
}

void detail::byte_windows::visit_open(std::string_view key, context& in,
                                      const std::function<void(const window&)>& visit) const {
  auto& table = in.store_table(table_name_);
  auto open = worker::window_table{table, {}}.open(key);
  std::vector<std::string> values; // the visitor may update the windows
  for (const auto& one : open)
    values.emplace_back(one.value);
  for (std::size_t i = 0; i < open.size(); ++i)
    visit({byte_store{table}, {name_, key, open[i].start_ms, open[i].end_ms, values[i]}});
}

// --- joins ---

detail::byte_join::byte_join(std::string name, std::chrono::milliseconds window, window_options options)
    : name_(std::move(name)), window_ms_(checked_span_ms(name_, "window", window, 0)), options_(std::move(options)) {
  checked_span_ms(name_, "grace period", options_.grace, 0);
  checked_span_ms(name_, "idle time", options_.idle, 0);
}

bool detail::byte_join::add(bool is_left, std::string_view value, const message& input, context& in,
                            const visitor& visit) const {
  auto& state = *in.state_;
  auto& table = in.store_table(std::string{worker::join_table_prefix} + name_);
  if (!input.has_key())
    throw decode_error{"a record of a join", input.value(), "it has no key"};
  const auto time_ms = state.record_time_ms.value_or(input.timestamp());
  check_record_time(time_ms, state.wall_ms());
  state.time().call.is_event = true;
  if (time_ms + options_.grace.count() < in.watermark()) {
    note_late(state, in, input, options_);
    return false;
  }
  worker::require_stored(state.stores, state.time().tables.set_idle(name_, options_.idle.count()));
  const auto partners =
      worker::add_to_join(table, {input.key(), value, time_ms, is_left}, window_ms_, options_.grace.count());
  worker::require_stored(state.stores, partners);
  for (const auto& partner : *partners)
    visit(byte_store{table}, partner);
  return true;
}

} // namespace troupe
