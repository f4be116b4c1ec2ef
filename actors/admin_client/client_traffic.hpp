// The traffic of a cluster's clients by user and client id, which are what a quota applies to.
#pragma once

#include "runtime/wire/client_quotas.hpp"

#include <troupe/admin.hpp>

namespace troupe::admin_requests {

/// Requests and bytes per second over the next `interval_ms`, summed over the live brokers; the most bytes come first.
result<std::vector<wire::client_counters>> measure_client_traffic(admin_client& admin, std::int64_t interval_ms);

template <class Json>
Json client_traffic_json(const wire::client_counters& one) {
  const Json rates{{"requests", one.requests}, {"bytes_in", one.received_bytes}, {"bytes_out", one.sent_bytes}};
  return {{"user", one.user}, {"client_id", one.client_id}, {"connections", one.connections}, {"rates", rates}};
}

} // namespace troupe::admin_requests
