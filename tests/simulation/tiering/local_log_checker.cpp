#include "tests/simulation/tiering/local_log_checker.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

void local_log_checker::partition_logs::begin_copy(node_id node) {
  auto lowest = tiered_end;
  for (auto other : replicas)
    if (other != node)
      lowest = std::min(lowest, std::max(logs[other].start, logs[other].copies_from));
  logs[node].copies_from = lowest;
}

void local_log_checker::learn(const metadata::image_ptr& image) {
  image->for_each_topic([this](const metadata::topic& topic) {
    if (auto policy = topic.configs.find("cleanup.policy");
        (policy != topic.configs.end() && policy->second != "delete"))
      return;
    for (std::int32_t i = 0; const auto& state : topic.partitions) {
      auto& known = partitions_[{topic.id, partition_id{i}}];
      known.name = topic.name + "-" + std::to_string(i++);
      // A backup allows no replica to drop a record.
      known.tiered_end = state.tier->kind == metadata::tier_kind::backup ? state.tier->start : state.tier->end;
      for (auto node : state.replicas)
        if (!known.replicas.empty() && std::ranges::count(known.replicas, node) == 0 && !known.logs.contains(node))
          known.begin_copy(node);
      known.replicas = state.replicas;
    }
  });
}

void local_log_checker::wiped(node_id node, bool is_empty) {
  for (auto& [name, known] : partitions_)
    if (known.logs.erase(node) > 0 && is_empty && std::ranges::count(known.replicas, node) > 0)
      known.begin_copy(node);
}

void local_log_checker::saw(node_id node, const topic_partition& partition, offset start, offset end) {
  auto found = partitions_.find(partition);
  if (found == partitions_.end())
    return;
  auto& known = found->second;
  auto& log = known.logs[node];
  log.start = start;
  auto wrong = [&](const std::string& why, offset limit) {
    report_.fail(outcome::correctness, "local log: " + known.name + " starts at " + std::to_string(start.value())
                                           + " on node " + std::to_string(node.value()) + ", but " + why + " "
                                           + std::to_string(limit.value()));
  };
  if (!removes_untiered_ && start > known.tiered_end)
    wrong("the committed tiered end is", known.tiered_end);
  if (start < end && start < log.copies_from)
    wrong("this new replica needed only the records from", log.copies_from);
}

} // namespace troupe::simulation::cluster
