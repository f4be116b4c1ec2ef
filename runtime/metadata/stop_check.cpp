#include "runtime/metadata/stop_check.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace troupe::metadata {

namespace {

constexpr std::size_t named_partitions_max = 5;

bool lists_node(const std::vector<std::int32_t>& nodes, std::int32_t node) {
  return std::ranges::count(nodes, node) > 0;
}

bool is_node_down(const stop_facts::node& node) { return !node.follows_quorum && (!node.is_broker || node.is_fenced); }

struct partition_examples {
  std::size_t count = 0;
  std::vector<std::string> names;

  void add(const std::string& name) {
    if (++count <= named_partitions_max)
      names.push_back(name);
    else if (count == named_partitions_max + 1)
      names.emplace_back("...");
  }
  std::string counted() const { return std::to_string(count) + (count == 1 ? " partition" : " partitions"); }
};

void check_other_nodes(const stop_facts& facts, std::int32_t self, stop_verdict& out) {
  std::map<std::int32_t, partition_examples> lagging;
  for (const auto& partition : facts.partitions)
    for (auto replica : partition.replicas)
      if (!lists_node(partition.in_sync, replica))
        lagging[replica].add(partition.name);
  for (const auto& node : facts.nodes) {
    auto name = "node " + std::to_string(node.id);
    if (node.id == self || !lists_node(out.members, node.id))
      continue;
    if (!node.sickness.empty())
      out.obstacles.push_back({"node_sick", name + " is sick: " + node.sickness});
    else if (!node.follows_quorum)
      out.obstacles.push_back({"node_down", name + " is down, or behind in the metadata log"});
    else if (node.is_fenced)
      out.obstacles.push_back({"node_down", name + " is fenced"});
    else if (auto found = lagging.find(node.id); found != lagging.end())
      out.obstacles.push_back(
          {"node_catching_up", name + " is catching up in " + found->second.counted(), found->second.names});
  }
}

void check_quorum_after_stop(const stop_facts& facts, std::int32_t self, stop_verdict& out) {
  auto voters = std::ranges::count_if(facts.nodes, &stop_facts::node::is_voter);
  auto left = std::ranges::count_if(facts.nodes, [self](const stop_facts::node& node) {
    return node.is_voter && node.follows_quorum && node.id != self;
  });
  auto majority = voters / 2 + 1;
  if (left >= majority)
    return;
  auto is_small = voters - 1 < majority;
  out.obstacles.push_back({is_small ? "small_quorum" : "quorum",
                           "the controller quorum would have " + std::to_string(left) + " of " + std::to_string(voters)
                               + " voters, and needs " + std::to_string(majority),
                           {},
                           is_small});
}

void check_partitions_after_stop(const stop_facts& facts, std::int32_t self, stop_verdict& out) {
  partition_examples single, no_spare, offline, below;
  for (const auto& partition : facts.partitions) {
    if (!partition.has_leader || !lists_node(partition.in_sync, self))
      continue;
    auto left = std::ssize(partition.in_sync) - 1;
    auto left_at_best = std::ssize(partition.replicas) - lists_node(partition.replicas, self);
    if (left == 0)
      (left_at_best == 0 ? single : offline).add(partition.name);
    else if (left < partition.min_in_sync)
      (left_at_best < partition.min_in_sync ? no_spare : below).add(partition.name);
  }
  auto add = [&](const char* kind, const partition_examples& which, const char* what, bool is_permanent) {
    if (which.count > 0)
      out.obstacles.push_back({kind, which.counted() + what, which.names, is_permanent});
  };
  add("offline", offline, " would go offline, with no other replica in sync", false);
  add("below_min_isr", below, " would fall below min.insync.replicas and refuse acks=all", false);
  add("single_replica", single, " with a single replica would go offline", true);
  add("no_spare_replica", no_spare, " would refuse acks=all, because min.insync.replicas needs every replica", true);
}

} // namespace

std::string stop_obstacle::text() const {
  auto all = message;
  for (std::size_t i = 0; i < partitions.size(); ++i)
    all += (i == 0 ? ": " : ", ") + partitions[i];
  return all;
}

bool stop_verdict::allows(bool accepts_downtime) const {
  return std::ranges::all_of(obstacles, [&](const auto& one) { return one.is_permanent && accepts_downtime; });
}

stop_verdict check_stop(const stop_facts& facts, std::int32_t node) {
  std::set<std::int32_t> members;
  for (const auto& partition : facts.partitions)
    members.insert(partition.replicas.begin(), partition.replicas.end());
  for (const auto& one : facts.nodes)
    if (one.is_voter)
      members.insert(one.id);
  auto self = std::ranges::find(facts.nodes, node, &stop_facts::node::id);
  stop_verdict out;
  out.is_known = self != facts.nodes.end();
  out.is_stopped = out.is_known && is_node_down(*self);
  out.members.assign(members.begin(), members.end());
  if (out.is_stopped)
    return out;
  check_other_nodes(facts, node, out);
  if (out.is_known && self->is_voter)
    check_quorum_after_stop(facts, node, out);
  check_partitions_after_stop(facts, node, out);
  return out;
}

} // namespace troupe::metadata
