#include "cli/cluster/cluster_status.hpp"

#include "cli/common/json.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

constexpr std::size_t examples_max = 5;
constexpr std::int64_t nearly_full_share = 20; // a twentieth of the disk

std::string address_of(const node_status& node) {
  return to_string(config::address{node.host, static_cast<std::uint16_t>(node.port)});
}

bool is_nearly_full(const disk_status& disk) {
  return disk.total_bytes > 0 && disk.usable_bytes >= 0 && disk.usable_bytes < disk.total_bytes / nearly_full_share;
}

std::string size_text(std::int64_t bytes) { return bytes_for_people(static_cast<double>(bytes)); }

/// "2 partitions have no leader: a/0, a/1"
std::string tally_sentence(const partition_tally& tally, const std::string& one, const std::string& several) {
  auto text = counted(tally.count, "partition") + (tally.count == 1 ? one : several) + ": "
              + strings::join(tally.examples, ", ");
  return static_cast<std::size_t>(tally.count) > tally.examples.size() ? text + ", ..." : text;
}

std::string disk_text(const disk_status& disk) {
  auto text = size_text(disk.record_bytes) + " of records in " + disk.directory;
  if (disk.total_bytes > 0)
    text += ", " + size_text(disk.usable_bytes) + " of " + size_text(disk.total_bytes) + " free";
  return text;
}

/// Days, hours and minutes, as far as they matter.
std::string uptime_text(std::int64_t uptime_ms) {
  constexpr std::int64_t second_ms = 1000;
  constexpr std::int64_t minute_ms = 60 * second_ms;
  constexpr std::int64_t day_ms = 24 * 60 * minute_ms;
  auto unit = uptime_ms >= day_ms ? 60 * minute_ms : uptime_ms >= 60 * minute_ms ? minute_ms : second_ms;
  auto rounded = uptime_ms - uptime_ms % unit;
  std::string text;
  for (auto [size, name] : {std::pair{day_ms, "d"}, {60 * minute_ms, "h"}, {minute_ms, "m"}, {second_ms, "s"}}) {
    if (rounded >= size)
      text += (text.empty() ? "" : " ") + std::to_string(rounded / size) + name;
    rounded %= size;
  }
  return text.empty() ? "0s" : text;
}

std::string admin_text(const admin_status& admin) {
  auto text =
      admin.address + "  " + (admin.is_live ? "live" : "not live") + ", " + (admin.is_ready ? "ready" : "not ready");
  if (!admin.version.empty())
    text += ", version " + admin.version;
  return admin.uptime_ms < 0 ? text : text + ", up " + uptime_text(admin.uptime_ms);
}

/// A node that is no broker, or cannot reach the controller, tells only its own admin listener.
void add_sick_nodes(const cluster_status& status, std::vector<std::string>& problems) {
  auto is_admin_named = false;
  for (const auto* nodes : {&status.nodes, &status.missing})
    for (const auto& node : *nodes)
      if (!node.sickness.empty()) {
        problems.push_back("node " + std::to_string(node.id) + " at " + address_of(node)
                           + " is sick: " + node.sickness);
        is_admin_named |= status.admin && status.admin->node == node.id;
      }
  if (status.admin && !status.admin->sickness.empty() && !is_admin_named)
    problems.push_back("node " + std::to_string(status.admin->node) + " is sick: " + status.admin->sickness);
}

json disk_as_json(const disk_status& disk) {
  json line{{"directory", disk.directory}, {"record_bytes", disk.record_bytes}};
  if (disk.total_bytes >= 0)
    line.update({{"total_bytes", disk.total_bytes}, {"usable_bytes", disk.usable_bytes}});
  return line;
}

json node_as_json(const node_status& node) {
  json line{{"node", node.id},
            {"host", node.host},
            {"port", node.port},
            {"fenced", node.is_fenced},
            {"disks", json_array(node.disks, disk_as_json)}};
  if (!node.sickness.empty())
    line["sickness"] = {{"cause", node.sickness_cause}, {"message", node.sickness}};
  return line;
}

json admin_as_json(const admin_status& admin) {
  json line{{"address", admin.address}, {"live", admin.is_live}, {"ready", admin.is_ready}};
  if (!admin.version.empty())
    line["version"] = admin.version;
  if (admin.uptime_ms >= 0)
    line["uptime_ms"] = admin.uptime_ms;
  line["restarting"] = admin.restarting;
  return line;
}

} // namespace

void partition_tally::add(const std::string& topic, partition_id partition) {
  ++count;
  if (examples.size() < examples_max)
    examples.push_back(topic + '/' + std::to_string(partition.value()));
}

void count_topics(const std::vector<topic_info>& topics, cluster_status& into) {
  for (auto& topic : topics) {
    ++into.topics;
    for (auto& partition : topic.partitions) {
      ++into.partitions;
      if (partition.leader < 0)
        into.leaderless.add(topic.name, partition.partition);
      if (partition.in_sync.size() < partition.replicas.size())
        into.under_replicated.add(topic.name, partition.partition);
    }
  }
}

std::vector<std::string> problems_of(const cluster_status& status) {
  std::vector<std::string> problems;
  add_sick_nodes(status, problems);
  if (status.controller < 0)
    problems.push_back("the cluster has no active controller: topics cannot be created or altered");
  if (status.admin && !status.admin->quorum_problem.empty())
    problems.push_back(status.admin->quorum_problem);
  else if (status.controller < 0)
    problems.back() += "; if a majority of the controllers is lost for good, see `troupe recover --help`";
  if (status.nodes.empty())
    problems.push_back("the cluster has no active broker");
  for (auto& node : status.nodes) {
    auto name = "node " + std::to_string(node.id) + " at " + address_of(node);
    if (node.is_fenced)
      problems.push_back(name + " is fenced and leads no partition");
    if (!node.disk_problem.empty())
      problems.push_back(name + ": " + node.disk_problem);
    for (auto& disk : node.disks)
      if (is_nearly_full(disk) && node.sickness_cause != "full_disk")
        problems.push_back(name + ": the disk of " + disk.directory + " is nearly full: " + size_text(disk.usable_bytes)
                           + " of " + size_text(disk.total_bytes) + " are free");
  }
  for (auto& node : status.missing)
    problems.push_back("node " + std::to_string(node.id) + " at " + address_of(node) + " is offline");
  if (status.under_min_isr.count > 0)
    problems.push_back(tally_sentence(status.under_min_isr, " is below min.insync.replicas and refuses acks=all",
                                      " are below min.insync.replicas and refuse acks=all"));
  if (status.leaderless.count > 0)
    problems.push_back(tally_sentence(status.leaderless, " has no leader", " have no leader"));
  if (status.under_replicated.count > 0)
    problems.push_back(tally_sentence(status.under_replicated, " is under-replicated", " are under-replicated"));
  problems.insert(problems.end(), status.actor_problems.begin(), status.actor_problems.end());
  problems.insert(problems.end(), status.tier_problems.begin(), status.tier_problems.end());
  problems.insert(problems.end(), status.link_problems.begin(), status.link_problems.end());
  if (status.admin)
    problems.insert(problems.end(), status.admin->corruption.begin(), status.admin->corruption.end());
  if (status.admin && !(status.admin->is_live && status.admin->is_ready))
    problems.push_back("the admin listener at " + status.admin->address + " reports that the node is not "
                       + (status.admin->is_live ? "ready" : "live"));
  if (status.admin && status.admin->restarting > 0)
    problems.push_back(counted(status.admin->restarting, "actor")
                       + " failed and will be restarted: see /v1/supervision at " + status.admin->address);
  return problems;
}

std::string status_as_text(const cluster_status& status) {
  auto problems = problems_of(status);
  text_table table;
  table.row({"cluster", status.cluster_id + ", controller "
                            + (status.controller < 0 ? "none" : std::to_string(status.controller))});
  if (status.controller < 0)
    table.row({"note", "without a controller, the nodes and topics below are the last known state"});
  for (auto& node : status.nodes) {
    table.row({"node " + std::to_string(node.id),
               address_of(node) + (node.is_fenced ? "  fenced" : "") + (node.sickness.empty() ? "" : "  sick")});
    for (auto& disk : node.disks)
      table.row({"", disk_text(disk)});
  }
  for (auto& node : status.missing)
    table.row({"node " + std::to_string(node.id), address_of(node) + "  offline"});
  table.row({"topics", counted(status.topics, "topic") + ", " + counted(status.partitions, "partition") + ", "
                           + std::to_string(status.leaderless.count) + " without a leader, "
                           + std::to_string(status.under_replicated.count) + " under-replicated"});
  table.row({"admin", status.admin ? admin_text(*status.admin) : "unreachable, so corruption was not checked"});
  for (const auto& warning : status.warnings)
    table.row({"warning", warning});
  for (const auto& reason : status.waiting)
    table.row({"waiting", reason});
  table.row({"health", problems.empty() ? "good" : counted(problems.size(), "problem")});
  return table.str();
}

std::string status_as_json(const cluster_status& status) {
  auto problems = problems_of(status);
  json line{{"healthy", problems.empty()},
            {"cluster", status.cluster_id},
            {"controller", status.controller},
            {"nodes", json_array(status.nodes, node_as_json)},
            {"topics", status.topics},
            {"partitions", status.partitions},
            {"leaderless", status.leaderless.count},
            {"under_replicated", status.under_replicated.count}};
  if (status.admin)
    line["admin"] = admin_as_json(*status.admin);
  line["problems"] = problems;
  if (!status.warnings.empty())
    line["warnings"] = status.warnings;
  if (!status.waiting.empty())
    line["waiting"] = status.waiting;
  return dump(line);
}

} // namespace troupe::command
