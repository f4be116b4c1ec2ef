// troupe cluster ok-to-stop
#include "actors/admin_client/poll_timer.hpp"
#include "actors/admin_client/stop_facts.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <ostream>
#include <set>

namespace troupe::command {

namespace {

struct stop_arguments {
  connection_arguments connection;
  std::int32_t node = 0;
  bool accepts_downtime = false;
  bool is_json = false;
};

constexpr std::int64_t stop_poll_interval_ms = 500;

/// Metadata leaves out the topics that the user may not describe; DescribeLogDirs does not.
result<void> check_sees_all_topics(admin_client& client, const metadata::stop_facts& facts, std::int32_t node) {
  std::set<std::string> seen;
  for (const auto& partition : facts.partitions)
    seen.insert(partition.name.substr(0, partition.name.rfind('/')));
  const auto directories = client.describe_log_directories(node);
  if (!directories)
    return fail(directories.error().code,
                "cannot list the replicas of node " + std::to_string(node) + ": " + directories.error().detail);
  for (const auto& directory : *directories)
    for (const auto& [topic, sizes] : directory.replica_bytes)
      if (!seen.contains(topic))
        return fail(errc::not_found, "node " + std::to_string(node)
                                         + " has topics that are new, or that this user is not allowed to describe");
  return {};
}

result<metadata::stop_verdict> ask_about_stop(admin_client& client, const stop_arguments& arguments) {
  auto facts = admin_requests::collect_stop_facts(client);
  if (!facts)
    return fail(std::move(facts));
  auto verdict = metadata::check_stop(*facts, arguments.node);
  auto node = std::ranges::find(facts->nodes, arguments.node, &metadata::stop_facts::node::id);
  if (!verdict.is_known)
    return fail(errc::invalid_argument, "there is no node " + std::to_string(arguments.node)
                                            + " in this cluster: `troupe cluster status` lists the nodes");
  if (!verdict.allows(arguments.accepts_downtime) || !node->is_broker || node->is_fenced || !node->follows_quorum
      || !node->sickness.empty())
    return verdict;
  return check_sees_all_topics(client, *facts, arguments.node).transform([&] { return std::move(verdict); });
}

bool may_change_by_waiting(const result<metadata::stop_verdict>& verdict, bool accepts_downtime) {
  if (verdict)
    return !verdict->allows(true)
           && (accepts_downtime || std::ranges::none_of(verdict->obstacles, &metadata::stop_obstacle::is_permanent));
  constexpr std::array final_errors{errc::invalid_argument, errc::permission_denied, errc::authentication_failed,
                                    errc::topic_authorization_failed, errc::unsupported_version};
  return std::ranges::count(final_errors, verdict.error().code) == 0;
}

int print_stop_verdict(const stop_arguments& arguments, const streams& to, const metadata::stop_verdict& verdict) {
  auto is_ok = verdict.allows(arguments.accepts_downtime);
  auto name = "node " + std::to_string(arguments.node);
  json line{{"node", arguments.node},
            {"ok", is_ok},
            {"stopped", verdict.is_stopped},
            {"reasons", json::array()},
            {"warnings", json::array()}};
  auto text = name
              + (verdict.is_stopped ? " is already down\n"
                 : is_ok            ? " can be stopped\n"
                                    : " must not be stopped\n");
  for (const auto& obstacle : verdict.obstacles) {
    auto is_accepted = obstacle.is_permanent && arguments.accepts_downtime;
    line[is_accepted ? "warnings" : "reasons"].push_back(
        json{{"kind", obstacle.kind}, {"message", obstacle.text()}, {"permanent", obstacle.is_permanent}});
    text += (is_accepted ? "  warning: " : "  ") + printable(obstacle.text()) + '\n';
  }
  if (!is_ok && verdict.allows(true))
    text += "Waiting will not change this. Add replicas or voters, or use --accept-downtime.\n";
  to.out << (arguments.is_json ? dump(line) + '\n' : text);
  return is_ok ? exit_done : exit_failed;
}

int ok_to_stop(const stop_arguments& arguments, const streams& to, admin_client& client) {
  const poll_timer timer{&client, arguments.connection.wait_ms};
  auto verdict = ask_about_stop(client, arguments);
  for (std::string shown; may_change_by_waiting(verdict, arguments.accepts_downtime) && !timer.has_expired();) {
    auto why = verdict ? verdict->obstacles.front().message : operations::sentence_of(verdict.error());
    if (std::exchange(shown, why) != why && !arguments.is_json)
      to.err << "waiting: " << printable(why) << std::endl;
    timer.pause(stop_poll_interval_ms);
    verdict = ask_about_stop(client, arguments);
  }
  if (verdict)
    return print_stop_verdict(arguments, to, *verdict);
  if (verdict.error() == errc::invalid_argument)
    return report(to, verdict.error());
  return print_stop_verdict(
      arguments, to,
      {{{"unknown", "the state of the cluster is unknown: " + operations::sentence_of(verdict.error())}}});
}

} // namespace

void add_stop_command(CLI::App& cluster, invocation& chosen) {
  auto added = add_client_command(
      cluster, chosen, "ok-to-stop",
      "Check that a node can be stopped now. Fails if another node is down, sick or catching up, if the quorum\n"
      "would lose its majority, or if a partition would go offline or below min.insync.replicas.",
      "  troupe cluster ok-to-stop 2 --wait 10m && systemctl restart troupe\n", ok_to_stop);
  added->add_option("NODE", added.arguments->node, "The id of the node")->required()->check(non_negative());
  added->add_flag("--accept-downtime", added.arguments->accepts_downtime,
                  "Only warn of what waiting cannot change, such as topics with one replica");
  added->get_option("--wait")->description("Wait until the node can be stopped; without a duration, for up to 1h");
  add_json_flag(*added.app, added.arguments->is_json, "Print one JSON object");
}

} // namespace troupe::command
