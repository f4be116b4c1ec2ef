// troupe node: reads the configuration and runs a node.
#include "actors/node/declared_names.hpp"
#include "actors/node/node_check.hpp"
#include "actors/node/run_node.hpp"
#include "actors/security/declared_acls.hpp"
#include "cli/commands.hpp"
#include "cli/common/json.hpp"
#include "cli/config/cluster_file.hpp"
#include "cli/config/container.hpp"
#include "cli/program.hpp"
#include "cli/recover/recovery_choice.hpp"
#include "cli/topology/file_arguments.hpp"
#include "cli/topology/startup_apply.hpp"
#include "config/node/host_checks.hpp"

#include <ostream>
#include <thread>
#include <utility>

#include <spdlog/spdlog.h>

namespace troupe::command {

namespace {

struct node_arguments {
  std::string file;
  config::topology_request request;
  bool only_checks = false;
  bool without_topics = false;
  bool without_actors = false;
  bool is_json = false;
};

/// The client that applies the file may never succeed, or may be another process.
void limit_acl_startup(const std::shared_ptr<security::declared_acls>& acls) {
  if (acls->pending_count() == 0)
    return;
  std::thread{[acls] {
    std::this_thread::sleep_for(std::chrono::minutes{1});
    acls->end_startup();
    if (const auto count = acls->pending_count(); count > 0)
      spdlog::error("node: the cluster lacks {} of the ACLs in this node's file. This node enforces their "
                    "restrictions, but they grant nothing: run `troupe apply` as an administrator",
                    count);
  }}.detach();
}

std::shared_ptr<const declared_names> names_declared_in(const config::topology& file) {
  auto names = std::make_shared<declared_names>();
  for (const auto& topic : file.topics)
    names->topics.insert(topic.name);
  for (const auto& actor : file.actors)
    names->actors.insert(actor.definition.name);
  return names;
}

int run_node_command(const node_arguments& arguments, const streams& to) {
  auto request = arguments.request;
  if (arguments.is_json)
    request.changes.settings.emplace_back("log_format=json");
  auto file = load_selected_node(to, arguments.file, request);
  auto* options = file ? file->find(file->selected) : nullptr;
  if (!options || report_foreign_data(to, *options))
    return exit_usage;
  for (const auto& warning : certificate_warnings(*options))
    report(to, "warning: " + warning);
  if (arguments.only_checks) {
    if (auto usable = check_node_credentials(*options); !usable) {
      report(to, usable.error().detail);
      return exit_usage;
    }
    to.out << (arguments.is_json ? to_line({{"ok", true}}) : "The configuration is good.\n");
    return exit_done;
  }
  if (const auto denied = config::check_data_permission(*options))
    return report(to, denied->message());
  if (const auto warning = volume_warning(*options); !warning.empty())
    report(to, "warning: " + warning);
  to.out.flush();
  const auto acls =
      std::make_shared<security::declared_acls>(options->authorizer_enable ? file->acls : decltype(file->acls){});
  // Not again when the node begins a new life: somebody may have deleted one of them.
  auto when_ready = [&, is_first = true]() mutable {
    attach_in_background(*options,
                         connection_to(options->is_broker() ? std::vector{*options} : file->nodes, arguments.file));
    if (!std::exchange(is_first, false))
      return;
    limit_acl_startup(acls);
    if (file->declares_resources && !arguments.without_topics)
      apply_in_background(*file, arguments.file, *options, [acls] { acls->end_startup(); });
  };
  return run_node_process(*options, arguments.without_actors ? nullptr : &program_types(), when_ready, acls,
                          names_declared_in(*file));
}

} // namespace

void add_node_command(CLI::App& app, invocation& chosen) {
  auto arguments = std::make_shared<node_arguments>();
  auto* node =
      add_command(app, "node",
                  "Run a node until SIGTERM or SIGINT. Without FILE, it stores data in ./troupe-data and listens\n"
                  "for Kafka clients on 127.0.0.1:9092. `troupe config list` lists all options.\n"
                  "Variables such as TROUPE_LOG_LEVEL override FILE, and flags override both.\n"
                  "Missing topics and actors declared in FILE are created once the node is ready.\n"
                  "SIGHUP reloads certificates and secrets.",
                  "  troupe node --data /var/lib/troupe --listen 127.0.0.1:9092 --set log_retention_ms=36h\n"
                  "  troupe node config/topologies/three-nodes.toml --name n2\n"
                  "  troupe node server.properties\n");
  add_node_options(*node, arguments->file, arguments->request);
  node->add_flag("--check", arguments->only_checks, "Validate the configuration and exit");
  node->add_flag("--without-topics", arguments->without_topics,
                 "Do not create the topics, actors or other resources declared in the file");
  node->add_flag("--no-actors", arguments->without_actors,
                 "Run no actors on this node, for example while one of them crashes it");
  add_json_flag(*node, arguments->is_json, "Write the log, or the result of --check, as JSON");
  node->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return run_node_command(*arguments, to); }; });
}

} // namespace troupe::command
