#include "cli/config/cluster_file.hpp"

#include "actors/builtin/builtin_actors.hpp"
#include "cli/program.hpp"
#include "config/node/environment.hpp"
#include "config/node/host_checks.hpp"
#include "config/node/listener.hpp"

#include <ostream>

namespace troupe::command {

config::checked<config::topology> load_cluster_file(const std::string& path, config::topology_request request) {
  request.host_name = config::local_host_name();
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

config::topology_request with_environment(config::topology_request request) {
  request.environment = config::process_environment();
  return request;
}

std::optional<config::topology> load_selected_node(const streams& to, const std::string& path,
                                                   config::topology_request request) {
  request.selects_node = true;
  auto file = load_cluster_file(path, with_environment(std::move(request)));
  if (!file) {
    report(to, file.error());
    return std::nullopt;
  }
  report_warnings(to, *file);
  if (!file->selected.empty())
    return std::move(*file);
  report(to, path + " describes several nodes: choose one with --name: " + file->names() + "; the host name '"
                 + config::local_host_name() + "' selects none");
  return std::nullopt;
}

bool report_foreign_data(const streams& to, const config::node_options& node) {
  auto foreign = config::check_foreign_data(node);
  if (foreign)
    report(to, foreign->message());
  return foreign.has_value();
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
  for (auto& key : file.ignored)
    report(to, "ignoring " + key.message());
}

} // namespace troupe::command
