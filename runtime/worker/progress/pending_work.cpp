#include "runtime/worker/progress/pending_work.hpp"

#include "runtime/worker/calls/call_ids.hpp"
#include "runtime/worker/calls/call_rows.hpp"
#include "runtime/worker/time/waiting_rows.hpp"

namespace troupe::worker {

namespace {

constexpr std::array pending_work_members{
    &pending_work::now_ms,       &pending_work::source_ms,   &pending_work::held_ms, &pending_work::event_ms,
    &pending_work::event_due_ms, &pending_work::idle_due_ms, &pending_work::shared,  &pending_work::settled_ms};

/// An ordered call also counts if it waits behind such a call.
bool keeps_failing(state_store& stores, const std::string& row_key) {
  const auto [key, id] = split_sized(row_key);
  const auto row_keys = is_ordered_call(id) ? rows_of_key(stores, call_retry_table, key) : std::vector{row_key};
  return std::ranges::any_of(row_keys, [&](const std::string& one) {
    const auto* retry = stores.table(call_retry_table).find(one);
    return retry != nullptr && parse_call(*retry).failed_attempts >= failing_call_attempts;
  });
}

} // namespace

std::string encode_pending_work(const pending_work& work) {
  std::string row;
  for (const auto member : pending_work_members)
    append_time(row, work.*member);
  return row;
}

pending_work decode_pending_work(std::string_view row) {
  pending_work work;
  for (std::size_t index = 0; index < std::min(pending_work_members.size(), row.size() / time_bytes); ++index)
    work.*pending_work_members.at(index) = read_time(row, index * time_bytes);
  return work;
}

/// A source that is starting may yet report its progress. One that has started without a report is not awaited.
pending_work committed_work(const crash_mark& mark, std::int64_t now_ms) {
  return {.now_ms = std::max(now_ms, mark.held_at),
          .source_ms = mark.reached > 0 || mark.starts > 0 ? mark.reached : INT64_MAX,
          .held_ms = mark.held > 0 ? mark.held : INT64_MAX,
          .event_ms = mark.seen,
          .event_due_ms = mark.closed > 0 ? mark.closed + 1 : INT64_MAX,
          .shared = mark.shared,
          .settled_ms = mark.close > 0 ? 0 : INT64_MAX};
}

std::int64_t oldest_row_ms(state_store& stores, stored_time& times, std::int64_t timer_lead_ms) {
  const auto timer_ms = times.timer_due_ms();
  return std::min(timer_ms ? *timer_ms - timer_lead_ms : INT64_MAX,
                  times.has_result() ? read_time(stores.table(result_table).earliest()->value) : INT64_MAX);
}

std::int64_t oldest_attempt_ms(state_store& stores, const stored_time& times, std::int64_t wall_ms) {
  const auto given_up_ms = wall_ms - failing_work_patience_ms;
  auto oldest_ms = times.waiting ? times.waiting->oldest_since(given_up_ms) : INT64_MAX;
  while (const auto first = stores.has_table(call_table) ? stores.table(call_table).earliest() : std::nullopt) {
    const auto made_ms = read_time(first->value);
    const std::string row_key{first->key};
    if (made_ms > given_up_ms || !keeps_failing(stores, row_key))
      return std::min(oldest_ms, made_ms);
    stores.table(call_table).set_aside(row_key);
  }
  return oldest_ms;
}

} // namespace troupe::worker
