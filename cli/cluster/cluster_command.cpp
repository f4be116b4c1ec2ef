// troupe cluster status, add-controller, remove-controller, unregister
#include "actors/admin_client/placement_admin.hpp"
#include "actors/admin_client/stop_facts.hpp"
#include "actors/operations/permission_check.hpp"
#include "cli/cluster/cluster_view.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/wire/raft_voters.hpp"
#include "runtime/wire/unregister_broker.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

struct cluster_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool is_dry_run = false;
  std::int32_t node = 0;
};

int show_cluster(const cluster_arguments& arguments, const streams& to, admin_client& client) {
  auto view = operations::look_at_everything(client);
  if (!view)
    return report(to, view.error());
  if (view->controller >= 0)
    if (auto moves = admin_requests::describe_moves(client))
      view->balancer = std::move(*moves);
  if (arguments.is_json)
    to.out << view_as_json(*view) << '\n';
  else
    to.out << view_as_text(*view);
  return is_led(*view) ? exit_done : exit_failed;
}

constexpr std::int32_t change_timeout_ms = 5'000;

int print_node_change(const cluster_arguments& arguments, const streams& to, const std::string& text) {
  to.out << (arguments.is_json ? to_line({{"node", arguments.node}, {"ok", true}, {"changed", !arguments.is_dry_run}})
                               : text + '\n');
  return exit_done;
}

/// Prints what was done, or why not.
template <class Response>
int tell(const cluster_arguments& arguments, const streams& to, const result<Response>& answer, const char* done) {
  if (!answer)
    return report(to, answer.error());
  if (answer->error_code != 0)
    return report(to, kafka_error_text(answer->error_code, answer->error_message));
  return print_node_change(arguments, to, "node " + std::to_string(arguments.node) + done);
}

// The protocol cannot validate these requests without applying them, so a dry run checks the cluster's description.
int rehearse_voter_change(const cluster_arguments& arguments, const streams& to, admin_client& client, bool adds) {
  auto nodes =
      operations::check_may_alter_cluster(client).and_then([&] { return admin_requests::observe_quorum(client); });
  if (!nodes)
    return report(to, nodes.error());
  const auto name = "node " + std::to_string(arguments.node);
  auto changed = nodes->find(arguments.node);
  if (changed == nodes->end() || changed->second.is_voter == adds || (adds && !changed->second.follows_quorum))
    return report(to, name + (adds ? " is not a running observer: see `troupe cluster status`" : " is not a voter"));
  changed->second.is_voter = adds;
  std::erase_if(*nodes, [](const auto& one) { return !one.second.is_voter; });
  if (nodes->empty())
    return report(to, name + " is the only voter");
  std::vector<std::string> down;
  for (const auto& [id, voter] : *nodes)
    if (!voter.follows_quorum)
      down.push_back("node " + std::to_string(id) + " is down");
  if (2 * down.size() >= nodes->size())
    return report(to, "this change would leave the quorum without a live majority: " + strings::join(down, ", ")
                          + "; first start or remove the voters that are down");
  return print_node_change(arguments, to,
                           "would make " + name
                               + (adds ? " a voter"
                                       : " an observer, leaving " + std::to_string(nodes->size()) + " of "
                                             + std::to_string(nodes->size() + 1) + " voters"));
}

int rehearse_unregistration(const cluster_arguments& arguments, const streams& to,
                            const operations::cluster_view& view) {
  const auto node = arguments.node;
  auto broker = std::ranges::find(view.brokers, node, &operations::broker_row::id);
  if (broker == view.brokers.end())
    return report(to, "there is no broker " + std::to_string(node));
  if (!broker->is_fenced)
    return report(to, "broker " + std::to_string(node) + " is still running: stop it before unregistering it");
  return print_node_change(arguments, to, "would unregister node " + std::to_string(node));
}

// Asked a second time because the first answer was lost, the cluster says that it is so already: true, and no
// harm done.
int add_controller(const cluster_arguments& arguments, const streams& to, admin_client& client) {
  if (arguments.is_dry_run)
    return rehearse_voter_change(arguments, to, client, true);
  wire::add_raft_voter_request request;
  request.timeout_ms = change_timeout_ms;
  request.voter_id = arguments.node;
  return tell(arguments, to, client.call_any<wire::add_raft_voter_response>(request), " is now a voter");
}

int remove_controller(const cluster_arguments& arguments, const streams& to, admin_client& client) {
  if (arguments.is_dry_run)
    return rehearse_voter_change(arguments, to, client, false);
  wire::remove_raft_voter_request request;
  request.voter_id = arguments.node;
  return tell(arguments, to, client.call_any<wire::remove_raft_voter_response>(request), " is now an observer");
}

/// What the cluster would miss of a broker that is not there; empty: nothing.
std::string still_needed(const operations::cluster_view& view, std::int32_t node) {
  auto id = std::to_string(node);
  for (auto& broker : view.brokers)
    if (broker.id == node && broker.is_fenced && broker.replicas > 0)
      return "broker " + id + " has " + std::to_string(broker.replicas)
             + " replicas: move them first with `troupe cluster reassign --without " + id + "`";
  auto votes = view.quorum && std::any_of(view.quorum->voters.begin(), view.quorum->voters.end(), [node](auto& voter) {
                 return voter.id == node;
               });
  return votes ? "node " + id + " is a voter in the controller quorum: run `troupe cluster remove-controller " + id
                     + "` first"
               : "";
}

int unregister(const cluster_arguments& arguments, const streams& to, admin_client& client) {
  auto view = operations::look_at_everything(client);
  if (!view)
    return report(to, view.error());
  if (auto why = still_needed(*view, arguments.node); !why.empty())
    return report(to, why);
  if (view->controller < 0)
    return report(to, "cannot check whether the node is a voter: " + view->quorum_missing);
  if (arguments.is_dry_run) {
    auto allowed = operations::check_may_alter_cluster(client);
    return allowed ? rehearse_unregistration(arguments, to, *view) : report(to, allowed.error());
  }
  wire::unregister_broker_request request;
  request.broker_id = arguments.node;
  return tell(arguments, to, client.call_any<wire::unregister_broker_response>(request), " is unregistered");
}

void add_change(CLI::App& cluster, invocation& chosen, const std::string& name, const std::string& description,
                client_action<cluster_arguments> action) {
  auto change = add_listing_command(cluster, chosen, name, description, "  troupe cluster " + name + " 3\n", action);
  change->add_option("NODE", change.arguments->node, "The id of the node")->required();
  change->add_flag("--dry-run", change.arguments->is_dry_run, "Check the node, but change nothing");
}

void add_changes(CLI::App& cluster, invocation& chosen) {
  add_change(cluster, chosen, "add-controller",
             "Promote an observer to a voter in the controller quorum, once it has caught up with the metadata log.",
             add_controller);
  add_change(cluster, chosen, "remove-controller",
             "Remove a voter from the controller quorum, for example before decommissioning it. If it is the leader,\n"
             "another voter takes over. A majority of the remaining voters must be running.",
             remove_controller);
  add_change(cluster, chosen, "unregister",
             "Unregister a decommissioned broker. First move its replicas with `troupe cluster drain` and stop it.",
             unregister);
}

} // namespace

void add_cluster_commands(CLI::App& app, invocation& chosen) {
  auto* cluster = add_command(app, "cluster",
                              "Inspect a cluster, change its membership, reassign partitions and finalize upgrades.",
                              "  troupe cluster status\n");
  cluster->require_subcommand(1);
  add_changes(*cluster, chosen);
  add_reassign_command(*cluster, chosen);
  add_refill_command(*cluster, chosen);
  add_elect_command(*cluster, chosen);
  add_stop_command(*cluster, chosen);
  add_balance_commands(*cluster, chosen);
  add_broker_config_commands(*cluster, chosen);
  add_upgrade_command(*cluster, chosen);
  auto status = add_client_command(
      *cluster, chosen, "status",
      "Show the controller quorum, the brokers, and partitions that are leaderless, below min.insync.replicas\n"
      "or under-replicated. Fails if the quorum or a partition has no leader.",
      "  troupe cluster status --server 127.0.0.1:9092,127.0.0.1:9093 --json\n", show_cluster);
  add_json_flag(*status.app, status.arguments->is_json, "Print one JSON object");
}

} // namespace troupe::command
