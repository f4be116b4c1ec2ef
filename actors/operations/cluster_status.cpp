#include "actors/operations/cluster_status.hpp"

#include "actors/operations/number_text.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/net/address.hpp"

namespace troupe::operations {

namespace {

constexpr std::size_t examples_max = 5;
constexpr std::int64_t nearly_full_share = 20; // a twentieth of the disk

bool is_nearly_full(const disk_status& disk) {
  return disk.total_bytes > 0 && disk.usable_bytes >= 0 && disk.usable_bytes < disk.total_bytes / nearly_full_share;
}

/// "2 partitions have no leader: a/0, a/1"
std::string tally_sentence(const partition_tally& tally, const std::string& one, const std::string& several) {
  auto text = counted(tally.count, "partition") + (tally.count == 1 ? one : several) + ": "
              + strings::join(tally.examples, ", ");
  return static_cast<std::size_t>(tally.count) > tally.examples.size() ? text + ", ..." : text;
}

/// A node that is no broker, or cannot reach the controller, tells only its own admin listener.
void add_sick_nodes(const cluster_status& status, std::vector<cluster_problem>& problems) {
  auto is_admin_named = false;
  for (const auto* nodes : {&status.nodes, &status.missing})
    for (const auto& node : *nodes)
      if (!node.sickness.empty()) {
        problems.push_back({problem_kind::node, "node " + std::to_string(node.id) + " at " + address_of(node)
                                                    + " is sick: " + node.sickness});
        is_admin_named |= status.admin && status.admin->node == node.id;
      }
  if (status.admin && !status.admin->sickness.empty() && !is_admin_named)
    problems.push_back(
        {problem_kind::node, "node " + std::to_string(status.admin->node) + " is sick: " + status.admin->sickness});
}

void add_problems(problem_kind kind, const std::vector<std::string>& messages, std::vector<cluster_problem>& problems) {
  for (const auto& message : messages)
    problems.push_back({kind, message});
}

void add_open_brokers(const std::vector<node_status>& nodes, std::vector<cluster_problem>& problems) {
  const auto enforcing = std::ranges::find(nodes, std::optional{true}, &node_status::enforces_acls);
  if (enforcing == nodes.end())
    return;
  for (const auto& node : nodes)
    if (node.enforces_acls == std::optional{false})
      problems.push_back({problem_kind::node, "node " + std::to_string(node.id) + " at " + address_of(node)
                                                  + " permits everything, while node " + std::to_string(enforcing->id)
                                                  + " enforces ACLs: set authorizer_enable = true on it"});
}

void add_admin_problems(const admin_status& admin, std::vector<cluster_problem>& problems) {
  add_problems(problem_kind::corruption, admin.corruption, problems);
  if (!(admin.is_live && admin.is_ready))
    problems.push_back({problem_kind::node, "the admin listener at " + admin.address + " reports that the node is not "
                                                + (admin.is_live ? "ready" : "live")});
  if (admin.restarting > 0)
    problems.push_back({problem_kind::node, counted(admin.restarting, "actor")
                                                + " failed and will be restarted: see /v1/supervision at "
                                                + admin.address});
}

} // namespace

std::string address_of(const node_status& node) {
  return net::written_address(node.host, static_cast<std::uint16_t>(node.port));
}

void admin_status::add_report(std::int32_t from, const std::vector<std::string>& corrupt,
                              const std::vector<std::string>& warned) {
  auto prefix = "node " + std::to_string(from) + ": ";
  for (const auto& message : corrupt)
    corruption.push_back(prefix + message);
  for (const auto& message : warned)
    warnings.push_back(prefix + message);
}

void partition_tally::add(const std::string& topic, partition_id partition) {
  ++count;
  if (examples.size() < examples_max)
    examples.push_back(topic + '/' + std::to_string(partition.value()));
}

void count_topics(const std::vector<admin_client::topic_info>& topics, cluster_status& into) {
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

std::vector<cluster_problem> list_problems(const cluster_status& status) {
  std::vector<cluster_problem> problems;
  add_sick_nodes(status, problems);
  add_open_brokers(status.nodes, problems);
  if (status.controller < 0)
    problems.push_back(
        {problem_kind::quorum, "the cluster has no active controller: topics cannot be created or altered"});
  if (status.admin && !status.admin->quorum_problem.empty())
    problems.push_back({problem_kind::quorum, status.admin->quorum_problem});
  else if (status.controller < 0 && !status.admin) // a node that names no problem has only just lost its leader
    problems.back().message += "; start the controllers that are down, and check the network; only if a majority of "
                               "the controllers is lost for good, see `troupe recover --help`";
  if (status.nodes.empty())
    problems.push_back({problem_kind::node, "the cluster has no active broker"});
  for (auto& node : status.nodes) {
    auto name = "node " + std::to_string(node.id) + " at " + address_of(node);
    if (node.is_fenced)
      problems.push_back({problem_kind::node, name + " is fenced and leads no partition"});
    if (!node.disk_problem.empty())
      problems.push_back({problem_kind::disk, name + ": " + node.disk_problem});
    for (auto& disk : node.disks)
      if (is_nearly_full(disk) && node.sickness_cause != "full_disk")
        problems.push_back(
            {problem_kind::disk, name + ": the disk of " + disk.directory
                                     + " is nearly full: " + bytes_for_people(static_cast<double>(disk.usable_bytes))
                                     + " of " + bytes_for_people(static_cast<double>(disk.total_bytes)) + " are free"});
  }
  for (auto& node : status.missing)
    problems.push_back(
        {problem_kind::node, "node " + std::to_string(node.id) + " at " + address_of(node) + " is offline"});
  if (status.under_min_isr.count > 0)
    problems.push_back({problem_kind::partition,
                        tally_sentence(status.under_min_isr, " is below min.insync.replicas and refuses acks=all",
                                       " are below min.insync.replicas and refuse acks=all")});
  if (status.leaderless.count > 0)
    problems.push_back(
        {problem_kind::partition, tally_sentence(status.leaderless, " has no leader", " have no leader")});
  if (status.under_replicated.count > 0)
    problems.push_back({problem_kind::partition,
                        tally_sentence(status.under_replicated, " is under-replicated", " are under-replicated")});
  add_problems(problem_kind::actor, status.actor_problems, problems);
  add_problems(problem_kind::object_store, status.tier_problems, problems);
  add_problems(problem_kind::link, status.link_problems, problems);
  if (status.admin)
    add_admin_problems(*status.admin, problems);
  return problems;
}

std::vector<cluster_problem> list_problems(const admin_status& admin, const error& cause) {
  std::vector<cluster_problem> problems{{problem_kind::unchecked, "the cluster cannot be checked: " + cause.detail}};
  cluster_status alone;
  alone.admin = admin;
  add_sick_nodes(alone, problems);
  if (!admin.quorum_problem.empty())
    problems.push_back({problem_kind::quorum, admin.quorum_problem});
  add_admin_problems(admin, problems);
  return problems;
}

std::vector<std::string> problems_of(const cluster_status& status) {
  std::vector<std::string> messages;
  for (auto& problem : list_problems(status))
    messages.push_back(std::move(problem.message));
  return messages;
}

std::vector<std::string> warnings_of(const cluster_status& status) {
  auto warnings = status.warnings;
  for (const auto& node : status.nodes)
    for (const auto& disk : node.disks)
      if (disk.set_aside_bytes > 0)
        warnings.push_back(
            "node " + std::to_string(node.id) + " has set aside "
            + bytes_for_people(static_cast<double>(disk.set_aside_bytes))
            + " of records, which it deletes after a day, or when their refill is complete: see `troupe log set-aside "
            + disk.directory + "` there");
  if (status.admin)
    warnings.insert(warnings.end(), status.admin->warnings.begin(), status.admin->warnings.end());
  return warnings;
}

} // namespace troupe::operations
