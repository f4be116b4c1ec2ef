#include "runtime/schema_client/failover.hpp"

#include "runtime/base/backoff.hpp"
#include "runtime/base/text.hpp"
#include "runtime/schema_client/documents.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <chrono>
#include <thread>

namespace troupe::schema_client {

namespace {

constexpr std::int64_t first_pause_ms = 50;
constexpr std::int64_t longest_pause_ms = 1'000;
/// A silent server must leave time for others, but a slow one needs time to respond.
constexpr std::int64_t attempts_per_deadline_max = 3;

std::string title_of(const endpoint& server) {
  return server.name.empty() ? "the schema registry" : "the schema registry at " + server.name;
}

} // namespace

failover::failover(std::vector<endpoint> endpoints, retry_options options)
    : endpoints_(std::move(endpoints)), options_(std::move(options)) {
  CHECK(!endpoints_.empty(), "a registry needs an endpoint");
}

reply<std::string> failover::attempt(const endpoint& server, const request& call) const {
  auto got = server.exchange(call);
  if (!got) {
    registry_error failure{{got.error().code, printable(got.error().detail)}};
    if (!failure.is_transient())
      failure.detail = "cannot use " + title_of(server) + ": " + failure.detail;
    return std::unexpected{failure};
  }
  if (got->status / 100 != 2)
    return std::unexpected{read_refusal(title_of(server), *got)};
  return std::move(got->body);
}

void failover::pause(int round, std::int64_t left_ms) const {
  auto pause_ms = doubled_backoff(round, first_pause_ms, std::min(longest_pause_ms, left_ms));
  if (options_.sleep)
    options_.sleep(pause_ms);
  else
    std::this_thread::sleep_for(std::chrono::milliseconds{pause_ms});
}

reply<std::string> failover::send(request call) const {
  const auto end_ms = now_ms() + options_.deadline_ms;
  const auto count = endpoints_.size();
  const auto share_ms = options_.deadline_ms / std::min(static_cast<std::int64_t>(count), attempts_per_deadline_max);
  const auto first = preferred_.load();
  std::vector<std::optional<registry_error>> failures(count);
  for (std::size_t tried = 0; tried == 0 || now_ms() < end_ms; ++tried) {
    const auto index = (first + tried) % count;
    call.timeout_ms = std::max<std::int64_t>(std::min(share_ms, end_ms - now_ms()), 1);
    auto got = attempt(endpoints_[index], call);
    if (got || !got.error().is_transient()) {
      preferred_ = index;
      if (!got && tried > 0 && call.method == "DELETE" && got.error().code == errc::not_found)
        got.error().detail += "; an earlier attempt failed without a result and may have deleted it";
      return got;
    }
    // The last attempt may have had almost no time, so an earlier cause says more.
    if (!failures[index] || got.error().code != errc::timed_out)
      failures[index] = got.error();
    preferred_ = (index + 1) % count;
    if ((tried + 1) % count == 0)
      pause(static_cast<int>(tried / count), std::max<std::int64_t>(end_ms - now_ms(), 0));
  }
  std::string causes;
  for (std::size_t i = 0; i < count; ++i)
    if (failures[i])
      causes += (causes.empty() ? "" : "; ") + (endpoints_[i].name.empty() ? "" : endpoints_[i].name + ": ")
                + failures[i]->detail;
  auto failure = failures[first].value();
  failure.detail = "the schema registry is unavailable: " + causes;
  return std::unexpected{failure};
}

} // namespace troupe::schema_client
