#include "runtime/worker/time/time_tables.hpp"

#include "runtime/worker/state/sized_text.hpp"
#include "runtime/worker/time/invariants.hpp"
#include "runtime/worker/time/window_table.hpp"

#include <span>

namespace troupe::worker {

namespace {

/// Keeps sums of stored times from overflowing.
constexpr std::int64_t stored_time_max_ms = INT64_MAX / 4;
/// The keys of the watermark's table.
constexpr std::string_view watermark_key;
constexpr std::string_view events_are_asks_key = "asks";

std::string encoded_time(std::int64_t time_ms) {
  std::string text;
  append_time(text, time_ms);
  return text;
}

std::int64_t bounded_time(std::string_view value) {
  return std::clamp(read_time(value), -stored_time_max_ms, stored_time_max_ms);
}

// A null table has no rows.

std::optional<std::int64_t> earliest_ms(state_table* table) {
  const auto row = table ? table->earliest() : std::nullopt;
  if (!row)
    return std::nullopt;
  return bounded_time(row->value);
}

std::optional<std::int64_t> ms_of_key(const state_table* table, std::string_view key) {
  const auto* value = table ? table->find(key) : nullptr;
  if (value == nullptr)
    return std::nullopt;
  return bounded_time(*value);
}

void erase_key(state_table* table, std::string_view key) {
  if (table)
    table->erase(key);
}

/// The first of those with the earliest row; null if all are empty.
state_table* earliest_table(std::span<state_table* const> tables) {
  state_table* found = nullptr;
  std::optional<std::int64_t> found_ms;
  for (auto* table : tables) {
    const auto time_ms = earliest_ms(table);
    if (time_ms && (!found_ms || time_ms < found_ms)) {
      found = table;
      found_ms = time_ms;
    }
  }
  return found;
}

bool has_windows(const state_table& table) { return table.name().starts_with(window_table_prefix); }

std::string timer_row_key(timer_key timer) {
  return timer.name.empty() ? std::string{timer.key} : sized(timer.key, timer.name);
}

due_row take_earliest(state_table& table, time_domain domain) {
  const auto first = *table.earliest();
  due_row due{&table, std::string{first.key}, std::string{first.value}, domain};
  table.erase(due.key);
  return due;
}

} // namespace

void time_tables::refresh() {
  for (; known_tables_ < stores_.reserved_tables().size(); ++known_tables_)
    adopt(*stores_.reserved_tables()[known_tables_]);
}

void time_tables::adopt(state_table& table) {
  const std::string_view name = table.name();
  auto add_event_table = [&] {
    event_tables_.insert(std::ranges::upper_bound(event_tables_, table.name(), {}, &state_table::name), &table);
  };
  if (name == timer_table) {
    timers_.unnamed = &table;
  } else if (name == named_timer_table) {
    timers_.named = &table;
  } else if (name == event_timer_table) {
    event_timers_.unnamed = &table;
    add_event_table();
  } else if (name == named_event_timer_table) {
    event_timers_.named = &table;
    add_event_table();
  } else if (has_windows(table) || name.starts_with(join_table_prefix)) {
    add_event_table();
  } else if (name == watermark_table) {
    watermark_ = &table;
  } else if (name == idle_table) {
    idle_ = &table;
  } else if (name == result_table) {
    results_ = &table;
  } else if (name == request_table) {
    requests_ = &table;
    expiring_.push_back({&table, &table});
  } else if (name == reply_table) {
    expiring_.push_back({&table, &table});
  } else if (name.starts_with(expiry_table_prefix)) {
    expiring_.push_back({&table, &stores_.table(name.substr(expiry_table_prefix.size()))});
  }
}

// --- timers ---

result<void> time_tables::schedule(timer_key timer, wall_instant due, std::string_view cause) {
  return replace_timer(timer, event_timers_, timer.name.empty() ? timer_table : named_timer_table,
                       encoded_time(due.value()).append(cause));
}

result<void> time_tables::schedule(timer_key timer, event_instant due, std::string_view cause) {
  return replace_timer(timer, timers_, timer.name.empty() ? event_timer_table : named_event_timer_table,
                       encoded_time(due.value()).append(cause));
}

result<void> time_tables::replace_timer(timer_key timer, const timer_tables& other_domain, std::string_view table,
                                        std::string_view row) {
  refresh();
  const auto row_key = timer_row_key(timer);
  return stores_.atomically([&] {
    erase_key(other_domain.of(timer), row_key);
    return stores_.table(table).set(row_key, row);
  });
}

void time_tables::unschedule(timer_key timer) {
  refresh();
  const auto row_key = timer_row_key(timer);
  erase_key(timers_.of(timer), row_key);
  erase_key(event_timers_.of(timer), row_key);
}

void time_tables::unschedule_all(std::string_view key) {
  unschedule({key});
  // The row keys of all other tables start with sized(key).
  auto tables = event_tables_;
  tables.push_back(timers_.named);
  for (auto* table : tables)
    if (table != nullptr && table != event_timers_.unnamed)
      for (const auto& row_key : rows_of_key(stores_, table->name(), key))
        table->erase(row_key);
}

std::optional<std::int64_t> time_tables::scheduled_ms(std::string_view key) {
  refresh();
  if (const auto due_ms = ms_of_key(timers_.unnamed, key))
    return due_ms;
  return ms_of_key(event_timers_.unnamed, key);
}

std::size_t time_tables::pending_count() {
  refresh();
  std::size_t count = 0;
  for (const auto* table : {timers_.unnamed, timers_.named})
    count += table ? table->size() : 0;
  for (const auto* table : event_tables_)
    count += table->size();
  return count;
}

// --- the watermark ---

std::optional<event_instant> time_tables::watermark() {
  refresh();
  return to_instant<event_instant>(ms_of_key(watermark_, watermark_key));
}

result<void> time_tables::start_watermark() {
  return stores_.table(watermark_table).set(watermark_key, encoded_time(event_epoch.value()));
}

void time_tables::set_watermark(event_instant time) {
  refresh();
  CHECK_INSTANCE(watermark_ != nullptr, "the watermark is started before it moves");
  (void)watermark_->set(watermark_key, encoded_time(time.value())); // the row exists, so it needs no room
}

void time_tables::note_event(bool is_ask) {
  if (is_ask == are_events_asks() || !watermark())
    return;
  const auto row = is_ask ? std::optional{std::string_view{""}} : std::nullopt;
  (void)watermark_->set(events_are_asks_key, row); // without room, each ask counts only after its call
}

result<void> time_tables::set_idle(std::string_view windows, std::int64_t idle_ms) {
  refresh();
  if (ms_of_key(idle_, windows).value_or(0) == idle_ms)
    return {};
  return stores_.table(idle_table).set(windows, idle_ms > 0 ? std::optional{encoded_time(idle_ms)} : std::nullopt);
}

bool time_tables::has_idle(std::string_view windows) {
  refresh();
  return ms_of_key(idle_, windows).has_value();
}

std::optional<std::int64_t> time_tables::shortest_idle_ms() {
  refresh();
  return earliest_ms(idle_);
}

/// Earlier releases read only the watermark of this row, and drop the rest when they move it. So does a full store.
void time_tables::store_activity(const stored_activity& activity) {
  const auto current = watermark();
  if (!current || idle_ == nullptr || idle_->size() == 0)
    return;
  auto row = encoded_time(current->value());
  append_time(row, activity.at.value());
  append_time(row, activity.watermark.value());
  (void)watermark_->set(watermark_key, row);
}

std::optional<stored_activity> time_tables::activity() {
  if (!watermark())
    return std::nullopt;
  const std::string_view row = *watermark_->find(watermark_key);
  if (row.size() < 3 * time_bytes)
    return std::nullopt;
  return stored_activity{wall_instant{bounded_time(row.substr(time_bytes))},
                         event_instant{bounded_time(row.substr(2 * time_bytes))}};
}

// --- what is due by event time ---

std::optional<event_instant> time_tables::event_due() {
  refresh();
  return to_instant<event_instant>(earliest_ms(earliest_table(event_tables_)));
}

state_table* time_tables::deliverable_event_table() {
  refresh();
  return waiting_.holds_records() ? nullptr : earliest_table(event_tables_);
}

std::optional<event_instant> time_tables::deliverable_event_due() {
  return to_instant<event_instant>(earliest_ms(deliverable_event_table()));
}

bool time_tables::has_due_event() {
  const auto due = deliverable_event_due();
  return due && due <= watermark();
}

std::optional<open_window> time_tables::next_window() {
  std::optional<open_window> next;
  for (auto* table : stores_.reserved_tables()) {
    const auto row = has_windows(*table) ? table->earliest() : std::nullopt;
    if (!row)
      continue;
    const auto window = parse_window(*row);
    const event_instant end{window.end_ms};
    if (next && next->end <= end)
      continue;
    next = {event_instant{window.start_ms}, end};
    if (end == event_epoch) // a session of records without a real time, which a commit cannot name
      next.reset();
  }
  return next;
}

std::optional<event_instant> time_tables::closing_watermark(event_instant start, event_instant end) {
  refresh();
  std::optional<event_instant> latest;
  for (auto* table : event_tables_) {
    if (!has_windows(*table))
      continue;
    for (auto row = table->first_from(key_order::bytes, {}); row;
         row = table->first_after(key_order::bytes, std::string{row->key}))
      if (const auto window = parse_window(*row);
          event_instant{window.start_ms} <= start && event_instant{window.end_ms} <= end)
        latest = std::max(latest, std::optional{event_instant{bounded_time(row->value)}});
  }
  return latest;
}

// --- what is due by the wall clock ---

state_table* time_tables::deliverable_timer_table() {
  refresh();
  const std::array tables{timers_.unnamed, timers_.named};
  for (auto* table : tables)
    if (table != nullptr)
      waiting_.pass_over(*table);
  return earliest_table(tables);
}

std::optional<wall_instant> time_tables::timer_due() {
  return to_instant<wall_instant>(earliest_ms(deliverable_timer_table()));
}

bool time_tables::has_result() {
  refresh();
  if (results_ == nullptr)
    return false;
  waiting_.pass_over(*results_);
  return results_->earliest().has_value();
}

std::optional<wall_instant> time_tables::oldest_result() {
  if (!has_result())
    return std::nullopt;
  return wall_instant{read_time(results_->earliest()->value)};
}

bool time_tables::has_expiring_entries() {
  refresh();
  return std::ranges::any_of(expiring_, [](const auto& one) { return one.times->size() > 0; });
}

std::optional<wall_instant> time_tables::expiry_of(const expiring_table& table, const wall_bound& input_handled) const {
  const auto due = to_instant<wall_instant>(earliest_ms(table.times));
  if (due && table.times == requests_ && !input_handled.covers(*due))
    return std::nullopt;
  return due;
}

std::optional<wall_instant> time_tables::expiry_due(const wall_bound& input_handled) {
  refresh();
  std::optional<wall_instant> due;
  for (const auto& table : expiring_)
    due = earlier_of(due, expiry_of(table, input_handled));
  return due;
}

void time_tables::expire(wall_instant now, const wall_bound& input_handled) {
  refresh();
  for (const auto& table : expiring_)
    while (is_reached(expiry_of(table, input_handled), now)) {
      const auto expired = take_earliest(*table.times, time_domain::wall);
      table.entries->erase(expired.key);
    }
}

std::optional<wall_instant> time_tables::request_due() {
  refresh();
  return to_instant<wall_instant>(earliest_ms(requests_));
}

// --- delivery ---

std::optional<due_row> time_tables::take_due_event() {
  if (!has_due_event())
    return std::nullopt;
  return take_earliest(*deliverable_event_table(), time_domain::event);
}

std::optional<due_row> time_tables::take_due(std::optional<wall_instant> timers_until) {
  if (auto due = take_due_event())
    return due;
  if (has_result())
    return take_earliest(*results_, time_domain::wall);
  if (is_reached(timer_due(), timers_until))
    return take_earliest(*deliverable_timer_table(), time_domain::wall);
  return std::nullopt;
}

std::optional<due_row> time_tables::due_row_in(state_table* table, std::string_view key,
                                               std::optional<std::int64_t> until_ms, time_domain domain) const {
  if (table == nullptr || !until_ms)
    return std::nullopt;
  auto row = table->earliest();
  if (!row || bounded_time(row->value) > *until_ms) // no key has a due row, which saves the search
    return std::nullopt;
  if (table == timers_.unnamed || table == event_timers_.unnamed) { // their row key is the key itself
    const auto* value = table->find(key);
    row = value != nullptr ? std::optional{state_row{key, *value}} : std::nullopt;
  } else if (split_sized(row->key).text != key) {
    row = table->earliest_of(key);
  }
  if (!row || bounded_time(row->value) > *until_ms)
    return std::nullopt;
  return due_row{table, std::string{row->key}, std::string{row->value}, domain};
}

std::optional<due_row> time_tables::find_due(std::string_view key, const due_limits& until) {
  refresh();
  std::optional<due_row> found;
  auto search = [&](state_table* table, std::optional<std::int64_t> until_ms, time_domain domain) {
    auto row = due_row_in(table, key, until_ms, domain);
    if (row && (!found || bounded_time(row->value) < found->due_ms()))
      found = std::move(row);
  };
  if (!waiting_.holds_records())
    for (auto* table : event_tables_) {
      if (table == event_timers_.unnamed || table == event_timers_.named)
        search(table, to_ms(until.event_timers), time_domain::event);
      else if (has_windows(*table)) // the records of a join only expire, which no handler sees
        search(table, to_ms(until.windows), time_domain::event);
    }
  if (waiting_.holds(key))
    return found;
  search(timers_.unnamed, to_ms(until.timers), time_domain::wall);
  search(timers_.named, to_ms(until.timers), time_domain::wall);
  search(results_, to_ms(until.results.limit(wall_instant{stored_time_max_ms})), time_domain::wall);
  return found;
}

} // namespace troupe::worker
