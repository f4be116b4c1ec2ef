#include "actors/typed_records/background_calls.hpp"

#include <algorithm>

namespace troupe::typed_records {

namespace {

constexpr std::int64_t background_timeout_ms = 10'000;
constexpr std::ptrdiff_t running_max = 16;
/// Longer than the minute after which a subject's latest version is asked for again.
constexpr std::int64_t unclaimed_ms = 120'000;
/// A schema with references takes several requests, which start over after each one that is late.
constexpr std::int64_t claimed_ms = 30'000;

template <class Future>
bool is_ready(const Future& future, std::int64_t within_ms = 0) {
  return future.wait_for(std::chrono::milliseconds{within_ms}) == std::future_status::ready;
}

} // namespace

background_calls::pending_response background_calls::find_or_start(const std::string& key,
                                                                   schema_client::request call) {
  const std::lock_guard lock{mutex_};
  std::erase_if(entries_, [now = now_ms()](const auto& one) {
    return one.second.kept_until_ms <= now && is_ready(one.second.response);
  });
  if (auto found = entries_.find(key); found != entries_.end())
    return found->second.response;
  if (std::ranges::count_if(entries_, [](const auto& one) { return !is_ready(one.second.response); }) >= running_max)
    return {};
  call.timeout_ms = background_timeout_ms;
  pending_response response = std::async(std::launch::async, blocking_, std::move(call));
  entries_[key] = {response, now_ms() + unclaimed_ms};
  return response;
}

result<schema_client::response> background_calls::send(const schema_client::request& call) {
  const auto key = call.method + ' ' + call.target + ' ' + call.body;
  const auto response = find_or_start(key, call);
  const auto is_done = response.valid() && is_ready(response, call.timeout_ms);
  const std::lock_guard lock{mutex_};
  if (auto found = entries_.find(key); found != entries_.end() && (!is_done || is_ready(found->second.response))) {
    auto& kept = found->second;
    if (!is_done)
      kept.is_late = true;
    else if (kept.is_late && response.get() && response.get()->status / 100 == 2)
      kept.kept_until_ms = std::min(kept.kept_until_ms, now_ms() + claimed_ms);
    else
      entries_.erase(found);
  }
  if (!is_done)
    return fail(errc::timed_out, "it has not responded yet");
  return response.get();
}

} // namespace troupe::typed_records
