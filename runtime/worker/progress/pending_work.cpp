#include "runtime/worker/progress/pending_work.hpp"

#include "runtime/worker/calls/call_rows.hpp"

namespace troupe::worker {

namespace {

// How a row says that there is no time. The latest event time has the first, and all other members the second.
constexpr std::int64_t before_all_times = 0;
constexpr std::int64_t after_all_times = INT64_MAX;

using row_numbers = std::array<std::int64_t, 9>;

std::int64_t number_of_bound(const wall_bound& bound) {
  return bound.is_unlimited() ? after_all_times : to_ms(bound.until()).value_or(before_all_times);
}

template <class Instant>
std::optional<Instant> time_of_number(std::int64_t number, std::int64_t none) {
  if (number == none)
    return std::nullopt;
  return Instant{number};
}

wall_bound bound_of_number(std::int64_t number) {
  if (number == after_all_times)
    return wall_bound::unlimited();
  return wall_bound{time_of_number<wall_instant>(number, before_all_times)};
}

row_numbers numbers_of(const pending_work& work) {
  return {work.now.value(),
          number_of_bound(work.source_reached),
          to_ms(work.held_since).value_or(after_all_times),
          to_ms(work.latest).value_or(before_all_times),
          to_ms(work.open_from).value_or(after_all_times),
          to_ms(work.idle_due).value_or(after_all_times),
          work.is_shared ? 1 : 0,
          number_of_bound(work.settled),
          work.awaits_newer_record ? 1 : 0};
}

} // namespace

std::string encode_pending_work(const pending_work& work) {
  std::string row;
  for (const auto number : numbers_of(work))
    append_time(row, number);
  return row;
}

pending_work decode_pending_work(std::string_view row) {
  auto numbers = numbers_of({}); // the row of an earlier release is shorter
  for (std::size_t index = 0; index < std::min(numbers.size(), row.size() / time_bytes); ++index)
    numbers.at(index) = read_time(row, index * time_bytes);
  const auto [now, source_reached, held_since, latest, open_from, idle_due, is_shared, settled, awaits_newer_record] =
      numbers;
  return {.now = wall_instant{now},
          .source_reached = bound_of_number(source_reached),
          .held_since = time_of_number<wall_instant>(held_since, after_all_times),
          .latest = time_of_number<event_instant>(latest, before_all_times),
          .open_from = time_of_number<event_instant>(open_from, after_all_times),
          .idle_due = time_of_number<wall_instant>(idle_due, after_all_times),
          .is_shared = is_shared != 0,
          .settled = bound_of_number(settled),
          .awaits_newer_record = awaits_newer_record != 0};
}

pending_work committed_work(const input_mark& mark, wall_instant now) {
  const auto time = mark.time;
  // Work that was made by a clock that is ahead of the reader's must count too.
  pending_work work{.now = std::max(now, time.committed_at.value_or(now)),
                    .held_since = time.held_since,
                    .latest = time.latest,
                    .is_shared = time.is_shared};
  // A source that is starting may yet report its progress. One that has started without a report is not awaited.
  if (time.source_reached || mark.starts > 0)
    work.source_reached = wall_bound{time.source_reached};
  if (time.closed_until)
    work.open_from = *time.closed_until + 1;
  if (time.close_request) // its windows are yet to close
    work.settled = {};
  return work;
}

std::optional<wall_instant> oldest_row(time_tables& tables, std::int64_t timer_lead_ms) {
  auto timer = tables.timer_due();
  if (timer)
    timer = *timer - timer_lead_ms;
  return earlier_of(timer, tables.oldest_result());
}

std::optional<wall_instant> oldest_attempt(time_tables& tables) {
  std::optional<wall_instant> oldest;
  if (const auto wait = tables.waiting().oldest())
    oldest = wait->first;
  auto& stores = tables.stores();
  if (const auto call = stores.has_table(call_table) ? stores.table(call_table).earliest() : std::nullopt)
    oldest = earlier_of(oldest, std::optional{wall_instant{read_time(call->value)}});
  return oldest;
}

} // namespace troupe::worker
