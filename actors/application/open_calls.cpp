#include "actors/application/open_calls.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/application/committed_state.hpp"
#include "actors/worker/any_thread/output_buffer.hpp"
#include "runtime/worker/commit/input_mark.hpp"

namespace troupe::application_support {

namespace {

std::string call_row_prefix() { return std::string{worker::call_table} + worker::state_name_separator; }
std::string retry_row_key(std::string_view row_key) {
  return (std::string{worker::call_retry_table} + worker::state_name_separator).append(row_key);
}

result<committed_state> read_call_rows(admin_client& admin, const std::string& actor, bool is_stopped) {
  static_assert(worker::call_retry_table.starts_with(worker::call_table));
  return read_committed_state(admin, actor, is_stopped,
                              [](std::string_view key) { return key.starts_with(worker::call_table); });
}

std::vector<listed_call> calls_in(const committed_state& state,
                                  const std::function<bool(const listed_call&)>& matches) {
  std::vector<listed_call> calls;
  for (std::size_t instance = 0; instance < state.rows.size(); ++instance)
    for (const auto& [changelog_key, row] : state.rows[instance]) {
      if (!changelog_key.starts_with(call_row_prefix()))
        continue;
      const auto row_key = std::string_view{changelog_key}.substr(call_row_prefix().size());
      const auto [key, id] = worker::split_sized(row_key);
      const auto retry = state.rows[instance].find(retry_row_key(row_key));
      if (listed_call call{static_cast<std::int32_t>(instance), std::string{key}, std::string{id},
                           worker::parse_call(row, retry != state.rows[instance].end() ? retry->second : "")};
          matches(call))
        calls.push_back(std::move(call));
    }
  std::ranges::sort(calls, {}, [](const auto& call) { return std::tie(call.row.made_ms, call.id); });
  return calls;
}

/// The records are those that the instance would write for this outcome.
void add_cancellation(const listed_call& call, std::vector<client::new_record>& changelog) {
  const auto row_key = worker::sized(call.key, call.id);
  worker::state_store scratch{worker::open_calls_max_bytes};
  (void)scratch.restore(call_row_prefix() + row_key, encode_call(call.row)); // the key is well-formed
  if (call.row.failed_attempts > 0)
    (void)scratch.restore(retry_row_key(row_key), "");
  store_outcome(scratch, failed_outcome(row_key, call.row, call_failure::cancelled, {}, true));
  scratch.take_changes([&](std::string_view key, std::optional<std::string_view> value) {
    changelog.push_back(worker::to_record({.key = key, .value = value, .partition = call.instance}));
  });
}

} // namespace

result<std::vector<listed_call>> list_calls(admin_client& admin, const std::string& actor, const call_filter& filter) {
  if (auto target = admin_requests::find_recovery_target(admin, actor); !target || target->actor.is_queue())
    return target.transform([](const auto&) { return std::vector<listed_call>{}; });
  return read_call_rows(admin, actor, false).transform([&](const committed_state& state) {
    return calls_in(state, [&](const listed_call& call) {
      return filter.id.value_or(call.id) == call.id && filter.key.value_or(call.key) == call.key
             && filter.task.value_or(call.row.task) == call.row.task;
    });
  });
}

result<std::vector<listed_call>> cancel_calls(admin_client& admin, const std::string& actor,
                                              std::vector<listed_call> calls) {
  std::set<std::string> ids;
  for (const auto& call : calls)
    ids.insert(call.id);
  auto cancel = [&]() -> result<void> {
    auto state = read_call_rows(admin, actor, true);
    if (!state)
      return fail(std::move(state));
    calls = calls_in(*state, [&](const listed_call& call) { return ids.contains(call.id); });
    if (calls.empty())
      return {};
    auto marked = state->commits; // the position in the dead-letter topic is not that of an instance
    std::erase_if(marked, [](const auto& one) { return !worker::parse_input_mark(one.second.metadata).changelog; });
    auto offsets = [marked, changelog = *state->changelog, ends = state->ends](const auto& written) {
      return with_marks(marked, changelog, ends, written);
    };
    atomic_write write{move_transaction(actor), {}, actor, std::move(offsets), state->commits};
    for (const auto& call : calls)
      add_cancellation(call, write.records[state->changelog->name]);
    return write_atomically(admin, std::move(write));
  };
  return admin_requests::while_stopped(admin, actor, "cancellation", cancel).transform([&] {
    return std::move(calls);
  });
}

} // namespace troupe::application_support
