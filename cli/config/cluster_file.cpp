#include "cli/config/cluster_file.hpp"

#include "cli/topic/topic_settings.hpp"
#include "config/listener.hpp"

#include <ostream>

namespace troupe::command {

config::checked<config::topology> load_cluster_file(const std::string& path, config::topology_request request) {
  return config::load_topology(path, config::with_topic_checks(std::move(request)));
}

std::optional<config::address> client_address(const config::node_options& node) {
  for (auto& listener : node.listeners)
    if (listener.port != 0)
      return config::address{config::is_unspecified(listener.host) ? "127.0.0.1" : listener.host, listener.port};
  return std::nullopt;
}

void report(const streams& to, const config::mistakes& all) {
  for (auto& wrong : all)
    report(to, wrong.message());
}

void report_warnings(const streams& to, const config::topology& file) {
  for (auto& warning : file.warnings)
    report(to, "warning: " + warning.message());
}

} // namespace troupe::command
