#include "runtime/worker/time/stored_time.hpp"

#include "runtime/base/crc32c.hpp"
#include "runtime/base/text.hpp"
#include "runtime/worker/state/sized_text.hpp"
#include "runtime/worker/time/waiting_rows.hpp"
#include "runtime/worker/time/window_table.hpp"

#include <algorithm>
#include <span>

namespace troupe::worker {

namespace {

/// Keeps sums of stored times from overflowing.
constexpr std::int64_t stored_time_max_ms = INT64_MAX / 4;
/// After an outage, producers get this long to reconnect before a window closes for idleness.
constexpr std::int64_t idle_after_start_max_ms = 10'000;

std::string encoded_time(std::int64_t time_ms) {
  std::string text;
  append_time(text, time_ms);
  return text;
}

std::int64_t bounded_time(std::string_view value) {
  return std::clamp(read_time(value), -stored_time_max_ms, stored_time_max_ms);
}

std::optional<std::int64_t> earliest_time(state_table* table) {
  auto row = table ? table->earliest() : std::nullopt;
  return row ? std::optional{bounded_time(row->value)} : std::nullopt;
}

state_table* earliest_table(std::span<state_table* const> tables) {
  state_table* found = nullptr;
  auto found_ms = INT64_MAX;
  for (auto* table : tables)
    if (auto one = earliest_time(table); one && *one < found_ms) {
      found = table;
      found_ms = *one;
    }
  return found;
}

std::string timer_row_key(std::string_view key, std::string_view name) {
  return name.empty() ? std::string{key} : sized(key, name);
}

std::optional<std::int64_t> time_of_key(const state_table* table, std::string_view key) {
  const auto* value = table ? table->find(key) : nullptr;
  return value ? std::optional{bounded_time(*value)} : std::nullopt;
}

void erase_key(state_table* table, std::string_view key) {
  if (table)
    table->erase(key);
}

due_row take_earliest(state_table& table, time_domain domain) {
  auto first = *table.earliest();
  due_row due{&table, std::string{first.key}, std::string{first.value}, domain};
  table.erase(due.key);
  return due;
}

} // namespace

std::vector<std::string> rows_of_key(state_store& stores, std::string_view table, std::string_view key) {
  std::vector<std::string> found;
  if (!stores.has_table(table) || stores.table(table).size() == 0)
    return found;
  const auto prefix = sized(key);
  auto& rows = stores.table(table);
  for (auto row = rows.first_from(key_order::bytes, prefix); row && row->key.starts_with(prefix);
       row = rows.first_after(key_order::bytes, found.back()))
    found.emplace_back(row->key);
  return found;
}

std::uint64_t due_row::id() const {
  return (std::uint64_t{crc32c(table->name() + value.substr(0, time_bytes))} | 1u << 31) << 21 ^ crc32c(key);
}

std::string_view due_row::owner() const {
  return table->name() == timer_table || table->name() == event_timer_table ? std::string_view{key}
                                                                            : split_sized(key).text;
}

std::string due_row::to_string() const {
  constexpr std::size_t key_max_bytes = 100;
  const auto* kind = is_window() ? "a window" : "a timer";
  return std::string{is_result() ? "a result" : kind} + " of key '" + printable(owner().substr(0, key_max_bytes)) + "'";
}

timer_key due_row::timer() const {
  if (table->name() != named_timer_table && table->name() != named_event_timer_table)
    return {key};
  const auto [owner, name] = split_sized(key);
  return {owner, name};
}

void stored_time::refresh() {
  for (; known_tables_ < stores_.reserved_tables().size(); ++known_tables_) {
    auto* table = stores_.reserved_tables()[known_tables_];
    const std::string_view name = table->name();
    const auto has_event_timers = name == event_timer_table || name == named_event_timer_table;
    if (name == timer_table || name == named_timer_table)
      timers_[name == timer_table ? 0 : 1] = table;
    else if (has_event_timers)
      event_timers_[name == event_timer_table ? 0 : 1] = table;
    else if (name == watermark_table)
      watermark_ = table;
    else if (name == idle_table)
      idle_ = table;
    else if (name == result_table)
      results_ = table;
    else if (name == reply_table || name == request_table)
      expiring_.push_back({table, table});
    else if (name.starts_with(expiry_table_prefix))
      expiring_.push_back({table, &stores_.table(name.substr(expiry_table_prefix.size()))});
    if (name == request_table)
      requests_ = table;
    if (has_event_timers || name.starts_with(window_table_prefix) || name.starts_with(join_table_prefix))
      event_tables_.insert(std::ranges::upper_bound(event_tables_, table->name(), {}, &state_table::name), table);
  }
}

// --- timers ---

result<void> stored_time::schedule(std::string_view key, time_domain domain, std::int64_t due_ms,
                                   std::string_view name) {
  refresh();
  const bool is_wall = domain == time_domain::wall;
  call.is_event |= !is_wall;
  const std::size_t kind = name.empty() ? 0 : 1;
  const auto tables =
      is_wall ? std::array{timer_table, named_timer_table} : std::array{event_timer_table, named_event_timer_table};
  const auto row_key = timer_row_key(key, name);
  return stores_.atomically([&] {
    erase_key((is_wall ? event_timers_ : timers_)[kind], row_key);
    return stores_.table(tables[kind]).set(row_key, encoded_time(due_ms));
  });
}

void stored_time::unschedule(std::string_view key, std::string_view name) {
  refresh();
  for (const auto& tables : {timers_, event_timers_})
    erase_key(tables[name.empty() ? 0 : 1], timer_row_key(key, name));
}

void stored_time::unschedule_all(std::string_view key) {
  unschedule(key);
  auto tables = event_tables_;
  tables.push_back(timers_[1]);
  for (auto* table : tables)
    if (table != nullptr && table != event_timers_[0])
      for (const auto& row_key : rows_of_key(stores_, table->name(), key))
        table->erase(row_key);
}

std::optional<std::int64_t> stored_time::scheduled(std::string_view key) {
  refresh();
  auto due_ms = time_of_key(timers_[0], key);
  return due_ms ? due_ms : time_of_key(event_timers_[0], key);
}

std::size_t stored_time::pending_count() {
  refresh();
  std::size_t count = 0;
  for (const auto* table : timers_)
    count += table ? table->size() : 0;
  for (const auto* table : event_tables_)
    count += table->size();
  return count;
}

// --- the watermark ---

std::optional<std::int64_t> stored_time::watermark() {
  refresh();
  return time_of_key(watermark_, {});
}

void stored_time::set_watermark(std::int64_t time_ms) {
  (void)watermark_->set({}, encoded_time(time_ms)); // the row exists, so it needs no room
}

result<void> stored_time::start_watermark(std::optional<std::int64_t> record_ms, std::int64_t wall_ms) {
  if (watermark())
    return {};
  auto started = stores_.table(watermark_table).set({}, encoded_time(0));
  if (started && record_ms)
    observe(*record_ms, wall_ms);
  return started;
}

void stored_time::observe(std::int64_t record_ms, std::int64_t wall_ms) {
  if (record_ms > wall_ms + event_time_ahead_max_ms)
    return;
  if (is_held_)
    held_event_ms_ = std::max(held_event_ms_, record_ms);
  else if (record_ms > watermark().value_or(INT64_MAX))
    set_watermark(record_ms);
}

void stored_time::note_event(bool is_ask) {
  if (is_ask != are_events_asks() && watermark()) // without room, each ask counts only after its call
    (void)watermark_->set("asks", is_ask ? std::optional{std::string_view{""}} : std::nullopt);
}

result<void> stored_time::set_idle(std::string_view name, std::int64_t idle_ms) {
  refresh();
  if (time_of_key(idle_, name).value_or(0) == idle_ms)
    return {};
  return stores_.table(idle_table).set(name, idle_ms > 0 ? std::optional{encoded_time(idle_ms)} : std::nullopt);
}

void stored_time::note_activity(std::int64_t wall_ms) {
  active_at_ms_ = wall_ms;
  active_watermark_ms_ = watermark().value_or(0);
  store_activity();
}

/// Earlier releases read only the watermark of this row, and drop the rest when they move it. So does a full store.
void stored_time::store_activity() {
  if (const auto now = watermark(); now && idle_ != nullptr && idle_->size() > 0)
    (void)watermark_->set({}, encoded_time(*now) + encoded_time(active_at_ms_) + encoded_time(active_watermark_ms_));
}

void stored_time::restore_activity(std::int64_t wall_ms) {
  if (started_ms_ != INT64_MIN)
    return;
  started_ms_ = wall_ms;
  const auto row = watermark() ? std::string_view{*watermark_->find({})} : "";
  if (row.size() < 3 * time_bytes)
    return note_activity(wall_ms);
  active_at_ms_ = std::min(wall_ms, bounded_time(row.substr(time_bytes)));
  active_watermark_ms_ = bounded_time(row.substr(2 * time_bytes));
}

std::optional<std::int64_t> stored_time::idle_due_ms() {
  auto event_ms = earliest_time(earliest_event_table());
  auto idle_ms = earliest_time(idle_);
  if (!event_ms || !idle_ms || !watermark() || *event_ms > idle_limit_ms)
    return std::nullopt;
  return std::max(active_at_ms_ + std::max(*idle_ms, *event_ms - std::max(active_watermark_ms_, idle_from_ms)),
                  started_ms_ + std::clamp<std::int64_t>(*idle_ms, 0, idle_after_start_max_ms));
}

void stored_time::advance_idle(std::int64_t wall_ms) {
  if (auto due_ms = idle_due_ms();
      due_ms && *due_ms <= std::min({wall_ms, handled_ms_, settled_ms}) && !has_due_event()) {
    set_watermark(*earliest_time(earliest_event_table()));
    store_activity();
  }
}

// --- what is due ---

bool stored_time::has_expiring_entries() {
  refresh();
  return std::ranges::any_of(expiring_, [](const auto& one) { return one.times->size() > 0; });
}

void stored_time::expire(std::int64_t wall_ms) {
  refresh();
  for (auto [times, entries] : expiring_)
    while (earliest_time(times).value_or(INT64_MAX) <= std::min(wall_ms, expiry_limit_ms(times)))
      entries->erase(take_earliest(*times, time_domain::wall).key);
}

std::optional<std::int64_t> stored_time::wall_due_ms(std::int64_t expiry_delay_ms) {
  const auto timer_ms = timer_due_ms();
  const auto expiry_ms = expiry_due_ms(expiry_delay_ms);
  return timer_ms && expiry_ms ? std::min(timer_ms, expiry_ms) : std::max(timer_ms, expiry_ms);
}

std::optional<std::int64_t> stored_time::timer_due_ms() { return earliest_time(earliest_timer_table()); }

std::optional<std::int64_t> stored_time::request_due_ms() {
  refresh();
  return earliest_time(requests_);
}

bool stored_time::has_result() {
  refresh();
  if (waiting && results_ != nullptr)
    waiting->pass_over(*results_);
  return results_ != nullptr && results_->earliest();
}

std::optional<std::int64_t> stored_time::expiry_due_ms(std::int64_t delay_ms) {
  refresh();
  std::optional<std::int64_t> due_ms;
  for (auto [times, entries] : expiring_)
    if (auto one = earliest_time(times); one && *one <= expiry_limit_ms(times))
      due_ms = std::min(*one + delay_ms, due_ms.value_or(INT64_MAX));
  return due_ms;
}

state_table* stored_time::earliest_event_table() {
  refresh();
  return waiting && waiting->holds_records() ? nullptr : earliest_table(event_tables_);
}

state_table* stored_time::earliest_timer_table() {
  refresh();
  for (auto* table : timers_)
    if (waiting && table != nullptr)
      waiting->pass_over(*table);
  return earliest_table(timers_);
}

std::optional<std::int64_t> stored_time::event_due_ms() {
  refresh();
  return earliest_time(earliest_table(event_tables_));
}

std::int64_t stored_time::closing_watermark_ms(std::int64_t end_ms) {
  refresh();
  std::int64_t latest_ms = 0;
  for (auto* table : event_tables_)
    for (auto row = table->name().starts_with(window_table_prefix) ? table->first_from(key_order::bytes, {})
                                                                   : std::nullopt;
         row; row = table->first_after(key_order::bytes, std::string{row->key}))
      if (parse_window(*row).end_ms <= end_ms)
        latest_ms = std::max(latest_ms, bounded_time(row->value));
  return latest_ms;
}

std::optional<due_row> stored_time::find_due(std::string_view key, const key_deadlines& until) {
  refresh();
  std::optional<due_row> found;
  auto search = [&](state_table* table, std::int64_t until_ms, time_domain domain) {
    const auto first = table != nullptr && until_ms != INT64_MIN ? table->earliest() : std::nullopt;
    if (!first || bounded_time(first->value) > until_ms)
      return;
    auto row = first;
    if (table == timers_[0] || table == event_timers_[0]) {
      const auto* value = table->find(key);
      row = value != nullptr ? std::optional{state_row{key, *value}} : std::nullopt;
    } else if (split_sized(first->key).text != key) {
      row = table->earliest_of(key);
    }
    if (row && bounded_time(row->value) <= until_ms && (!found || bounded_time(row->value) < found->due_ms()))
      found = due_row{table, std::string{row->key}, std::string{row->value}, domain};
  };
  for (auto* table : event_tables_)
    if (waiting && waiting->holds_records())
      break;
    else if (table == event_timers_[0] || table == event_timers_[1])
      search(table, until.event_timers_ms, time_domain::event);
    else if (table->name().starts_with(window_table_prefix))
      search(table, until.windows_ms, time_domain::event);
  if (waiting && waiting->holds(key))
    return found;
  for (auto* table : timers_)
    search(table, until.timers_ms, time_domain::wall);
  search(results_, until.results_ms, time_domain::wall);
  return found;
}

bool stored_time::has_due_event() {
  auto due_ms = earliest_time(earliest_event_table());
  return due_ms && due_ms <= watermark();
}

std::optional<due_row> stored_time::take_due(std::optional<std::int64_t> wall_ms) {
  if (has_due_event())
    return take_earliest(*earliest_event_table(), time_domain::event);
  if (wall_ms && has_result())
    return take_earliest(*results_, time_domain::wall);
  if (auto* timers = wall_ms ? earliest_timer_table() : nullptr; timers && earliest_time(timers) <= wall_ms)
    return take_earliest(*timers, time_domain::wall);
  return std::nullopt;
}

} // namespace troupe::worker
