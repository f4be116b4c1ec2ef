#include "actors/node/host_lookup.hpp"

#include "config/node/admin_listener.hpp"
#include "config/node/http_listener.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/net/socket.hpp"

#include <set>
#include <thread>

#include <spdlog/spdlog.h>

namespace troupe {

result<void> await_listener_hosts(const config::node_options& options) {
  constexpr std::chrono::milliseconds retry_interval{250};
  auto peer_address = net::parse_address(options.peer_listener);
  if (!peer_address)
    return {};
  std::set<std::string> hosts{peer_address->host};
  for (const auto& listener : options.listeners)
    hosts.insert(listener.host);
  for (const auto& http : config::http_endpoints(options))
    hosts.insert(http.address.host);
  hosts.erase(""); // every interface
  const system_clock clock;
  auto start_ns = clock.monotonic_ns();
  auto limit = config::format_duration(options.host_lookup_timeout_ms) + " (host_lookup_timeout_ms)";
  for (const auto& host : hosts)
    for (auto is_first = true;; is_first = false) {
      auto found = net::resolve(host, 0, true);
      if (found)
        break;
      if ((clock.monotonic_ns() - start_ns) / ns_per_ms >= options.host_lookup_timeout_ms)
        return fail(errc::not_found, found.error().detail + "; gave up after " + limit);
      if (is_first)
        spdlog::warn("node: {}; retrying for up to {}", found.error().detail, limit);
      std::this_thread::sleep_for(retry_interval);
    }
  return {};
}

} // namespace troupe
