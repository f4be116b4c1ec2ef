#include "config/node/missing_listeners.hpp"

#include "config/node/listener.hpp"
#include "config/node/listener_security.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/commands.hpp"

#include <algorithm>

namespace troupe::config {

std::vector<metadata::endpoint> advertised_endpoints(const node_options& node) {
  std::vector<metadata::endpoint> endpoints;
  for (const auto& listener : effective_listeners(node))
    endpoints.push_back({listener.name, listener.advertised_host.empty() ? listener.host : listener.advertised_host,
                         listener.advertised_port == 0 ? listener.port : listener.advertised_port});
  return endpoints;
}

void listener_census::add_broker(const std::vector<metadata::endpoint>& endpoints) {
  ++brokers_;
  for (const auto& one : endpoints)
    if (one.listener != metadata::peer_listener) {
      auto& used = by_name_[one.listener];
      ++used.brokers;
      used.is_public |= !is_loopback(one.host);
    }
}

std::string listener_census::warning_for(const std::vector<metadata::endpoint>& own) const {
  std::vector<std::string> missing;
  for (const auto& [name, used] : by_name_)
    if ((used.is_public || 2 * used.brokers > brokers_)
        && std::ranges::count(own, name, &metadata::endpoint::listener) == 0)
      missing.push_back(name);
  if (missing.empty())
    return {};
  return "it lacks a listener that other brokers have (" + strings::join(missing, ", ")
         + "), so the clients of that listener cannot reach the partitions that it leads: add the listener";
}

} // namespace troupe::config
