#include "cli/config/host_check.hpp"

#include "actors/builtin/builtin_actors.hpp"
#include "actors/node/node_check.hpp"
#include "cli/program.hpp"
#include "cli/topology/states.hpp"
#include "config/node/host_checks.hpp"
#include "config/node/listener.hpp"
#include "config/node/listener_security.hpp"

#include <algorithm>
#include <filesystem>

namespace troupe::command {

namespace {

/// A node that other machines connect to may run elsewhere, unless the file is its own.
bool runs_on_this_host(const config::node_options& node, const config::topology& file) {
  auto peer = config::parse_address(node.advertised_peer());
  return file.nodes.size() == 1 || !peer || config::is_loopback(peer->host);
}

/// A path that several nodes name may hold another certificate on each of their machines.
bool shares_certificate_path(const config::node_options& node, const config::topology& file) {
  for (const auto& own : config::effective_listeners(node))
    for (const auto& other : file.nodes)
      for (const auto& theirs : config::effective_listeners(other))
        if (&other != &node && has_tls(own) && theirs.ssl_certificate_file == own.ssl_certificate_file)
          return true;
  return false;
}

} // namespace

std::vector<config::node_options> nodes_of_this_host(const config::topology& file) {
  auto nodes = file.nodes;
  std::erase_if(nodes, [&](const auto& node) {
    return file.selected.empty() ? !runs_on_this_host(node, file) : node.name != file.selected;
  });
  return nodes;
}

host_findings check_on_this_host(const config::topology& file) {
  host_findings found;
  for (const auto& node : file.nodes) {
    if (!runs_on_this_host(node, file))
      continue;
    config::append(found.warnings, config::check_local_files(node));
    if (!config::unreadable_files(node).empty())
      continue;
    if (auto usable = check_node_credentials(node); !usable)
      found.errors.push_back({{}, "node " + node.name + " cannot start", usable.error().detail});
  }
  for (const auto& node : file.nodes)
    if (runs_on_this_host(node, file) || !shares_certificate_path(node, file))
      for (auto& warning : certificate_warnings(node))
        found.warnings.push_back({{}, "node " + node.name, std::move(warning)});
  for (const auto& [name, user] : file.users)
    if (auto password = user.read_password(); !password)
      found.warnings.push_back({user.where, "user '" + name + "' has no password here", password.error().detail});
  if (file.declares_nodes && !file.actors.empty()
      && std::ranges::any_of(file.nodes, &config::node_options::is_controller))
    config::append(found.warnings, check_actors_before_start(file));
  else if (std::ranges::none_of(file.nodes, &config::node_options::allow_scripts)) // a running cluster may allow them
    for (const auto& actor : file.actors)
      if (file.builtin_actors.contains(actor.definition.name) && builtin_traits(actor.definition)->runs_script)
        found.warnings.push_back({actor.places.of("type"),
                                  "no node of this file may run the script of actor '" + actor.definition.name + "'",
                                  "its cluster needs a node with allow_scripts = true", true});
  return found;
}

config::mistakes check_actors_before_start(const config::topology& file) {
  topology::cluster_state expected;
  auto has_data = false;
  for (auto& node : file.nodes) {
    std::error_code missing;
    has_data |= !std::filesystem::is_empty(node.data_directory, missing) && !missing;
    auto& host = expected.workers[node.node_id] = {node.name};
    host.level = static_cast<std::int16_t>(metadata::metadata_level::latest);
    auto program = program_types();
    add_builtin_actors(program, node);
    for (auto& [name, type] : program.types())
      host.types.insert(name);
  }
  // A cluster with data may have undeclared topics, and a node that is not in the file may join later.
  config::mistakes found;
  for (auto& problem : make_plan(desired_state_of(file), expected, topology::plan_scope::everything).problems)
    if (problem.kind == "actor" && (problem.key == "type" || (problem.key != "nodes" && !has_data)))
      found.push_back(locate(problem, file));
  return found;
}

} // namespace troupe::command
