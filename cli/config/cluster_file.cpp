#include "cli/config/cluster_file.hpp"

#include "cli/config/actor_permissions.hpp"
#include "cli/config/container.hpp"
#include "cli/schema/declared_schemas.hpp"
#include "cli/topology/own_types.hpp"
#include "cli/topology/states.hpp"
#include "config/node/environment.hpp"
#include "config/node/host_checks.hpp"
#include "config/node/listener.hpp"
#include "config/node/listener_security.hpp"
#include "runtime/topology/checks.hpp"

#include <ostream>

namespace troupe::command {

namespace {

/// For a running cluster the planner checks the brokers' limits, because it knows their values.
config::mistakes check_resources(config::topology& loaded, const config::topology_request& request) {
  auto found = prepare_declared_actors(loaded, request);
  config::append(found, check_grants(loaded));
  if (loaded.declares_nodes && (!loaded.acls.empty() || !loaded.granted_actors.empty())
      && std::ranges::none_of(loaded.nodes, &config::node_options::authorizer_enable))
    loaded.warnings.push_back({{}, "the file declares ACLs, but no node enforces them", "set authorizer_enable"});
  auto file = loaded;
  file.declares_nodes |= !request.for_running_cluster; // the default node
  auto desired = desired_state_of(file);
  auto problems = topology::check_definitions(desired);
  if (!request.for_running_cluster)
    std::ranges::move(topology::check_broker_limits(desired), std::back_inserter(problems));
  for (auto& problem : problems)
    found.push_back(locate(problem, file));
  config::put_in_order(found);
  return found;
}

} // namespace

config::checked<config::topology> load_cluster_file(const std::string& path, config::topology_request request) {
  request.host_name = config::local_host_name();
  auto is_for_one_node = request.selects_node; // which starts even if its machine lacks the schemas' files
  auto file = config::load_topology(path, config::with_topic_checks(request));
  if (file)
    fit_to_volumes(*file);
  if (file && file->declares_resources)
    if (auto found = check_resources(*file, request); !found.empty())
      return std::unexpected(std::move(found));
  if (file && !is_for_one_node)
    if (auto found = check_declared_schemas(*file); !found.empty())
      return std::unexpected(std::move(found));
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

std::optional<config::admin_address> reachable_admin(const config::node_options& node) {
  auto admin = config::parse_admin_listener(node.admin_listener, {}).value_or(std::nullopt);
  if (!admin)
    return std::nullopt;
  const auto peer = config::parse_address(node.peer_listener);
  if (admin->tls && peer && peer->host == admin->host) // its certificate names the advertised host
    admin->host = config::parse_address(node.advertised_peer()).value_or(*peer).host;
  else if (config::is_unspecified(admin->host))
    admin->host = "127.0.0.1";
  return admin;
}

std::optional<config::address> client_address(const config::node_options& node) {
  for (auto& listener : config::effective_listeners(node)) {
    if (listener.port == 0)
      continue;
    if (config::has_tls(listener) && !listener.advertised_host.empty() && listener.advertised_port == 0)
      return config::address{listener.advertised_host, listener.port}; // which its certificate names
    return config::address{config::is_unspecified(listener.host) ? "127.0.0.1" : listener.host, listener.port};
  }
  return std::nullopt;
}

void report(const streams& to, const config::mistakes& all) {
  for (auto& wrong : all)
    report(to, wrong.message());
}

void report_warnings(const streams& to, const config::topology& file) {
  for (auto& warning : file.warnings)
    report(to, (warning.is_note ? "note: " : "warning: ") + warning.message());
  for (auto& key : file.ignored)
    report(to, "ignoring " + key.message());
}

} // namespace troupe::command
