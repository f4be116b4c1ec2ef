#include "runtime/worker/calls/call_rows.hpp"

namespace troupe {

namespace {

/// How the error of each call_failure starts. Release 0.5.0 stores no reason, so it is stored only if these do not
/// tell.
constexpr std::array<std::string_view, 5> call_failure_texts{"", "the deadline has passed",
                                                             "cancelled by `troupe actor cancel`",
                                                             "the task crashed the process", "the result of "};
static_assert(call_failure_texts.size() == static_cast<std::size_t>(call_failure::result_too_large) + 1);

call_failure implied_reason(std::string_view error) {
  auto index = call_failure_texts.size() - 1;
  while (!error.starts_with(call_failure_texts[index]))
    --index;
  return static_cast<call_failure>(index);
}

} // namespace

std::string codec<call_failed>::encode(const call_failed& why) {
  auto data = (why.may_have_happened ? "unknown " : "failed ") + why.task + ' ' + why.error;
  if (why.reason != implied_reason(why.error) || !why.argument.empty())
    data += '\0' + std::to_string(static_cast<int>(why.reason)) + why.argument;
  return data;
}

call_failed codec<call_failed>::decode(std::string_view data) {
  auto take_until = [&](char end) {
    const auto part = data.substr(0, data.find(end));
    data.remove_prefix(std::min(data.size(), part.size() + 1));
    return std::string{part};
  };
  const auto may_have_happened = take_until(' ') != "failed";
  call_failed why{take_until(' '), take_until('\0'), may_have_happened};
  why.reason = implied_reason(why.error);
  if (!data.empty() && data[0] >= '0' && data[0] - '0' < std::ssize(call_failure_texts)) {
    why.reason = static_cast<call_failure>(data[0] - '0');
    why.argument = data.substr(1);
  }
  return why;
}

} // namespace troupe

namespace troupe::worker {

namespace {

std::string name_with_cause(const std::string& name, const std::string& cause) {
  return cause.empty() ? name : name + '\0' + cause;
}

std::pair<std::string_view, std::string_view> split_name_and_cause(std::string_view text) {
  const auto name = text.substr(0, text.find('\0'));
  return {name, text.substr(std::min(text.size(), name.size() + 1))};
}

} // namespace

result_row parse_result(std::string_view row) {
  const auto [head, value] = split_sized(row.substr(std::min(time_bytes, row.size())));
  const auto [type, cause] = split_name_and_cause(head);
  return {type, value, cause};
}

std::string encode_call(const open_call& call) {
  std::string row;
  for (const auto number : {call.made_ms, call.next_attempt_ms, call.deadline_ms, call.failed_attempts})
    append_time(row, number);
  return row
         + (!call.is_wanted         ? 'D'
            : call.returns_argument ? 'A'
                                    : 'W')
         + sized(name_with_cause(call.task, call.cause)) + sized(call.error, call.argument);
}

open_call parse_call(std::string_view row, std::string_view retry_row) {
  auto number = [row](std::size_t index) {
    return std::clamp<std::int64_t>(read_time(row, index * time_bytes), 0, INT64_MAX / 4);
  };
  auto from = [row](std::size_t position) { return row.substr(std::min(position, row.size())); };
  const auto task = split_sized(from(4 * time_bytes + 1));
  const auto error = split_sized(task.rest);
  const auto [task_name, cause] = split_name_and_cause(task.text);
  open_call call{number(0),
                 number(1),
                 number(2),
                 number(3),
                 !from(4 * time_bytes).starts_with('D'),
                 std::string{task_name},
                 std::string{error.text},
                 std::string{error.rest},
                 from(4 * time_bytes).starts_with('A'),
                 std::string{cause}};
  if (!retry_row.empty())
    apply_retry(call, retry_row);
  return call;
}

bool apply_retry(open_call& call, std::string_view retry_row) {
  auto retry = parse_call(retry_row);
  if (retry.failed_attempts <= call.failed_attempts)
    return false;
  call.failed_attempts = retry.failed_attempts;
  call.next_attempt_ms = retry.next_attempt_ms;
  call.error = std::move(retry.error);
  return true;
}

call_outcome failed_outcome(std::string row_key, const open_call& call, call_failure reason, std::string_view detail,
                            bool may_have_happened) {
  const call_failed why{call.task, std::string{call_failure_texts.at(static_cast<std::size_t>(reason))}.append(detail),
                        may_have_happened, reason, call.returns_argument ? call.argument : ""};
  return {std::move(row_key), std::string{troupe::detail::message_name<call_failed>()}, encoded(why)};
}

// These tables do not count against store_max_bytes, and the sizes of their values were checked, so no write fails.
bool store_outcome(state_store& stores, const call_outcome& outcome) {
  auto& calls = stores.table(call_table);
  auto& retries = stores.table(call_retry_table);
  if (!outcome.retry_at_ms && retries.size() > 0)
    retries.erase(outcome.row_key);
  const auto* row = calls.find(outcome.row_key);
  if (row == nullptr)
    return true;
  auto call = parse_call(*row);
  if (outcome.retry_at_ms) {
    if (const auto* earlier = retries.find(outcome.row_key))
      apply_retry(call, *earlier);
    call.argument.clear();
    call.cause.clear();
    ++call.failed_attempts;
    call.next_attempt_ms = *outcome.retry_at_ms;
    call.error = outcome.value;
    (void)retries.set(outcome.row_key, encode_call(call));
    return true;
  }
  calls.erase(outcome.row_key);
  std::string made;
  append_time(made, call.made_ms);
  auto value = outcome.value;
  if (call.returns_argument && outcome.type == troupe::detail::message_name<call_failed>())
    if (auto why = codec<call_failed>::decode(value); why.argument.empty()) {
      why.argument = std::move(call.argument);
      value = encoded(why);
    }
  if (call.is_wanted)
    (void)stores.table(result_table)
        .set(outcome.row_key, made + sized(name_with_cause(outcome.type, call.cause), value));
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
