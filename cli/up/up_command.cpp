// troupe up
#include "cli/commands.hpp"
#include "cli/config/cluster_file.hpp"
#include "cli/config/host_check.hpp"
#include "cli/topology/file_arguments.hpp"
#include "cli/topology/own_types.hpp"
#include "cli/up/run_cluster.hpp"
#include "cli/up/stored_ids.hpp"
#include "config/node/host_checks.hpp"

#include <algorithm>
#include <filesystem>
#include <set>

namespace troupe::command {

namespace {

struct up_arguments {
  std::string file;
  std::vector<std::string> nodes;
  std::string data;
  config::topology_request request;
  bool only_once = false;
  bool is_plain = false;
  bool is_json = false;
};

/// What is wrong with a name in --nodes.
std::string unknown_node(const std::string& name, const config::topology& file) {
  return "there is no node '" + name + "' in the file: there " + (file.nodes.size() == 1 ? "is only " : "are ")
         + file.names();
}

/// The nodes warn as well, but only in their log files.
void report_unused_data(const streams& to, const std::vector<config::node_options>& nodes) {
  std::set<std::string> reported;
  for (const auto& node : nodes)
    if (auto unused = config::check_unused_data(node); unused && reported.insert(unused->what).second)
      report(to, "warning: " + unused->message());
}

int bring_up(const up_arguments& arguments, const streams& to) {
  auto request = with_environment(arguments.request);
  request.data_base = arguments.data;
  auto file = load_cluster_file(arguments.file, request);
  if (!file) {
    report(to, file.error());
    return exit_usage;
  }
  report_warnings(to, *file);
  for (auto& name : arguments.nodes)
    if (!file->find(name)) {
      report(to, unknown_node(name, *file));
      return exit_usage;
    }
  cluster_run run{arguments.file,
                  {},
                  file->topics,
                  !arguments.data.empty(),
                  arguments.only_once,
                  arguments.is_plain || arguments.is_json,
                  *file,
                  request.overlays,
                  arguments.is_json};
  for (auto& node : file->nodes)
    if (arguments.nodes.empty()
        || std::find(arguments.nodes.begin(), arguments.nodes.end(), node.name) != arguments.nodes.end())
      run.nodes.push_back(node);
  if (std::ranges::any_of(run.nodes, [&](auto& node) { return report_foreign_data(to, node); }))
    return exit_usage;
  if (const auto renumbered = check_stored_ids(*file); !renumbered.empty()) {
    report(to, renumbered);
    return exit_usage;
  }
  if (run.nodes.size() == file->nodes.size() && std::ranges::any_of(run.nodes, &config::node_options::is_controller)) {
    auto found = check_actors_before_start(*file);
    for (const auto& actor : file->actors) // every node runs this program
      config::append(found, deferred_mistakes(*file, actor));
    if (!found.empty()) {
      report(to, found);
      return exit_usage;
    }
  }
  report_unused_data(to, run.nodes);
  return run_cluster(run, to);
}

} // namespace

void add_up_command(CLI::App& app, invocation& chosen) {
  auto arguments = std::make_shared<up_arguments>();
  auto* up = add_command(
      app, "up",
      "Run the cluster defined in FILE on this machine, one process per node. SIGTERM or SIGINT stops it; a second\n"
      "signal kills the nodes. Nodes that exit are restarted. Each logs to the file `log` in its data directory.\n"
      "Topics and actors in FILE are created or updated; deleting or moving data is left to `troupe apply`.\n"
      "Exits with 0 only if all nodes started and shut down cleanly.",
      "  troupe up config/topologies/three-nodes.toml --data /tmp/cluster\n");
  up->add_option("FILE,--config", arguments->file,
                 "TOML configuration file, such as config/topologies/three-nodes.toml")
      ->required();
  up->add_option("--nodes", arguments->nodes, "Run only these nodes, comma-separated")
      ->delimiter(',')
      ->type_name("NAME")
      ->allow_extra_args(false);
  up->add_option("--data", arguments->data, "Store each node's data in DIR/NAME, overriding the file")
      ->type_name("DIR");
  add_overlay_option(*up, arguments->request);
  up->add_flag("--once", arguments->only_once, "Do not restart nodes that exit");
  up->add_flag("--plain", arguments->is_plain, "Print one line per event instead of a table, even on a terminal");
  add_json_flag(*up, arguments->is_json, "Print one JSON object per event");
  up->callback([arguments, &chosen] { chosen = [arguments](const streams& to) { return bring_up(*arguments, to); }; });
}

} // namespace troupe::command
