#include "cli/config/cluster_file.hpp"

#include "actors/builtin/builtin_actors.hpp"
#include "cli/program.hpp"
#include "config/listener.hpp"

#include <ostream>

namespace troupe::command {

config::checked<config::topology> load_cluster_file(const std::string& path, config::topology_request request) {
  auto file = config::load_topology(path, config::with_topic_checks(std::move(request)));
  config::mistakes found;
  if (file)
    for (auto& actor : file->actors)
      if (!program_types().types().contains(actor.definition.type))
        config::append(found, check_builtin_actor(actor));
  if (!found.empty())
    return tl::unexpected(std::move(found));
  return file;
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
