// troupe cluster status, add-controller, remove-controller, unregister
#include "actors/node/command/client_command.hpp"
#include "actors/node/command/cluster_view.hpp"
#include "actors/node/command/commands.hpp"
#include "runtime/wire/raft_voters.hpp"
#include "runtime/wire/unregister_broker.hpp"

#include <algorithm>
#include <ostream>

namespace troupe::command {

namespace {

struct cluster_arguments {
  connection_arguments connection;
  bool is_json = false;
  std::int32_t node = 0;
};

int show_cluster(const cluster_arguments& arguments, const streams& to, kafka_client& client) {
  auto view = look_at_everything(client);
  if (!view)
    return report(to, view.error());
  if (arguments.is_json)
    to.out << view_as_json(*view) << '\n';
  else
    to.out << view_as_text(*view);
  return is_led(*view) ? exit_done : exit_failed;
}

constexpr std::int32_t change_timeout_ms = 5'000;

/// Prints what was done, or why not.
template <class Response>
int tell(const cluster_arguments& arguments, const streams& to, const result<Response>& answer, const char* done) {
  if (!answer)
    return report(to, answer.error());
  if (answer->error_code != 0)
    return report(to, describe(answer->error_code, answer->error_message));
  to.out << "node " << arguments.node << done << '\n';
  return exit_done;
}

// Asked a second time because the first answer was lost, the cluster says that it is so already: true, and no
// harm done.
int add_controller(const cluster_arguments& arguments, const streams& to, kafka_client& client) {
  wire::add_raft_voter_request request;
  request.timeout_ms = change_timeout_ms;
  request.voter_id = arguments.node;
  return tell(arguments, to, client.call_any<wire::add_raft_voter_response>(request), " votes in the quorum now");
}

int remove_controller(const cluster_arguments& arguments, const streams& to, kafka_client& client) {
  wire::remove_raft_voter_request request;
  request.voter_id = arguments.node;
  return tell(arguments, to, client.call_any<wire::remove_raft_voter_response>(request),
              " does not vote any more; it follows the log as an observer");
}

/// What the cluster would miss of a broker that is not there; empty: nothing.
std::string still_needed(const cluster_view& view, std::int32_t node) {
  auto id = std::to_string(node);
  for (auto& broker : view.brokers)
    if (broker.id == node && broker.is_fenced && broker.replicas > 0)
      return "broker " + id + " has " + std::to_string(broker.replicas)
             + " replicas: give them to others first, by `troupe cluster reassign --without " + id + "`";
  auto votes = view.quorum && std::any_of(view.quorum->voters.begin(), view.quorum->voters.end(), [node](auto& voter) {
                 return voter.id == node;
               });
  return votes ? "node " + id + " votes in the quorum: `troupe cluster remove-controller " + id + "` comes first" : "";
}

int unregister(const cluster_arguments& arguments, const streams& to, kafka_client& client) {
  auto view = look_at_everything(client);
  if (!view)
    return report(to, view.error());
  if (auto why = still_needed(*view, arguments.node); !why.empty())
    return report(to, why);
  wire::unregister_broker_request request;
  request.broker_id = arguments.node;
  return tell(arguments, to, client.call_any<wire::unregister_broker_response>(request), " is forgotten");
}

void add_change(CLI::App& cluster, invocation& chosen, const std::string& name, const std::string& description,
                client_action<cluster_arguments> action) {
  auto change = add_client_command(cluster, chosen, name, description, "  troupe cluster " + name + " 3\n", action);
  change->add_option("NODE", change.arguments->node, "The id of the node")->required();
}

void add_changes(CLI::App& cluster, invocation& chosen) {
  add_change(cluster, chosen, "add-controller",
             "Give a node that follows the metadata log a vote in the quorum of controllers, once it has caught up.",
             add_controller);
  add_change(cluster, chosen, "remove-controller",
             "Take a node's vote in the quorum of controllers away: before it leaves the cluster for good, "
             "say. If it led,\n"
             "another one leads. The last voter stays.",
             remove_controller);
  add_change(cluster, chosen, "unregister",
             "Forget a broker that has left for good, once it is stopped and `troupe cluster reassign --without` has "
             "put\n"
             "its replicas elsewhere.",
             unregister);
}

} // namespace

void add_cluster_commands(CLI::App& app, invocation& chosen) {
  auto* cluster = add_command(app, "cluster", "Look at a cluster as a whole, and change who is in it and who has what.",
                              "  troupe cluster status\n");
  cluster->require_subcommand(1);
  add_changes(*cluster, chosen);
  add_reassign_command(*cluster, chosen);
  add_upgrade_command(*cluster, chosen);
  auto status = add_client_command(
      *cluster, chosen, "status",
      "Show the quorum of controllers, the brokers, and partitions without a leader, with fewer replicas in\n"
      "sync than acks=all needs, or with fewer than they should have. Fails if something has no leader.",
      "  troupe cluster status --server 127.0.0.1:9092,127.0.0.1:9093 --json\n", show_cluster);
  add_json_flag(*status.app, status.arguments->is_json, "One JSON object");
}

} // namespace troupe::command
