#include "runtime/worker/call_rows.hpp"

namespace troupe::worker {

std::string encode_call(const open_call& call) {
  std::string row;
  for (const auto number : {call.made_ms, call.next_attempt_ms, call.deadline_ms, call.failed_attempts})
    append_time(row, number);
  return row + (call.is_wanted ? 'W' : 'D') + sized(call.task) + sized(call.error, call.argument);
}

open_call parse_call(std::string_view row) {
  auto number = [row](std::size_t index) {
    return std::clamp<std::int64_t>(read_time(row, index * time_bytes), 0, INT64_MAX / 4);
  };
  auto from = [row](std::size_t position) { return row.substr(std::min(position, row.size())); };
  const auto task = split_sized(from(4 * time_bytes + 1));
  const auto error = split_sized(task.rest);
  return {number(0),
          number(1),
          number(2),
          number(3),
          !from(4 * time_bytes).starts_with('D'),
          std::string{task.text},
          std::string{error.text},
          std::string{error.rest}};
}

// These tables do not count against store_max_bytes, and the sizes of their values were checked, so no write fails.
bool store_outcome(state_store& stores, const call_outcome& outcome) {
  auto& calls = stores.table(call_table);
  const auto* row = calls.find(outcome.row_key);
  if (row == nullptr)
    return true;
  auto call = parse_call(*row);
  if (outcome.retry_at_ms) {
    ++call.failed_attempts;
    call.next_attempt_ms = *outcome.retry_at_ms;
    call.error = outcome.value;
    (void)calls.set(outcome.row_key, encode_call(call));
    return true;
  }
  calls.erase(outcome.row_key);
  std::string made;
  append_time(made, call.made_ms);
  if (call.is_wanted)
    (void)stores.table(result_table).set(outcome.row_key, made + sized(outcome.type, outcome.value));
  return call.is_wanted;
}

void abandon_results(state_store& stores, std::string_view key) {
  for (const auto& row_key : rows_of_key(stores, result_table, key))
    stores.table(result_table).erase(row_key);
  for (const auto& row_key : rows_of_key(stores, call_table, key)) {
    auto call = parse_call(*stores.table(call_table).find(row_key));
    call.is_wanted = false;
    (void)stores.table(call_table).set(row_key, encode_call(call));
  }
}

} // namespace troupe::worker
