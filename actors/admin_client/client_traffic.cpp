#include "actors/admin_client/client_traffic.hpp"

#include "actors/admin_client/poll_timer.hpp"

#include <algorithm>

namespace troupe::admin_requests {

namespace {

using traffic_sums = std::map<std::pair<std::string, std::string>, wire::client_counters>;

/// Adds the brokers' running totals to `sums`, or subtracts them if `sign` is -1.
result<void> add_traffic(admin_client& admin, const admin_client::broker_ids& brokers, int sign, traffic_sums& sums) {
  const wire::describe_client_quotas_request request{.strict = true, .include_traffic = true};
  for (auto broker : brokers) {
    auto response = admin.call_broker<wire::describe_client_quotas_response>(broker, request);
    if (!response || response->error_code != 0)
      return response.and_then([](const auto& one) { return kafka_result(one.error_code, one.error_message); });
    if (!response->traffic)
      return fail(errc::unsupported_version, "a broker reports no traffic: it is Apache Kafka or an older Troupe node");
    for (const auto& one : *response->traffic) {
      auto& sum = sums.insert({{one.user, one.client_id}, {one.user, one.client_id}}).first->second;
      sum.connections += sign > 0 ? one.connections : 0;
      sum.requests += sign * one.requests;
      sum.received_bytes += sign * one.received_bytes;
      sum.sent_bytes += sign * one.sent_bytes;
    }
  }
  return {};
}

} // namespace

result<std::vector<wire::client_counters>> measure_client_traffic(admin_client& admin, std::int64_t interval_ms) {
  const auto brokers = admin.live_brokers();
  traffic_sums sums;
  if (auto before = brokers.and_then([&](const auto& all) { return add_traffic(admin, all, -1, sums); }); !before)
    return fail(std::move(before));
  const poll_timer timer{&admin, interval_ms};
  timer.pause(interval_ms);
  if (auto after = add_traffic(admin, *brokers, 1, sums); !after)
    return fail(std::move(after));
  const auto elapsed_ms = std::max<std::int64_t>(timer.elapsed_ms(), 1);
  std::erase_if(sums, [](const auto& one) { return one.second.connections == 0 && one.second.requests <= 0; });
  std::vector<wire::client_counters> rates;
  for (auto& [names, one] : sums) {
    // A total falls if a broker has restarted, or has forgotten the client's closed connections.
    for (auto* growth : {&one.requests, &one.received_bytes, &one.sent_bytes})
      *growth = (std::max<std::int64_t>(*growth, 0) * 1'000 + elapsed_ms / 2) / elapsed_ms;
    rates.push_back(std::move(one));
  }
  std::ranges::stable_sort(rates, std::greater{}, [](const auto& one) { return one.received_bytes + one.sent_bytes; });
  return rates;
}

} // namespace troupe::admin_requests
