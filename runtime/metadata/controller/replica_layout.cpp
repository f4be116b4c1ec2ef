#include "runtime/metadata/controller/replica_layout.hpp"

#include <algorithm>
#include <map>

namespace troupe::metadata {

namespace {

std::size_t topic_count_of(std::span<const spread_partition> partitions) {
  std::size_t topics = 0;
  for (const auto& partition : partitions)
    topics = std::max(topics, partition.topic + 1);
  return topics;
}

} // namespace

replica_layout::replica_layout(std::span<const spread_broker> brokers, std::span<const spread_partition> partitions)
    : holds_(topic_count_of(partitions), brokers.size()), leads_(holds_) {
  std::map<node_id, std::size_t> indexes;
  std::map<std::string_view, std::size_t> racks;
  for (const auto& broker : brokers) {
    indexes[broker.node] = nodes_.size();
    nodes_.push_back(broker.node);
    racks_.push_back(racks.emplace(broker.rack, racks.size()).first->second);
  }
  rack_count_ = racks.size();
  parts_.reserve(partitions.size());
  for (const auto& partition : partitions) {
    auto& one = parts_.emplace_back(part{partition.topic, {}});
    one.on.reserve(partition.replicas.size());
    for (auto node : partition.replicas)
      if (auto found = indexes.find(node); found != indexes.end())
        one.on.push_back(found->second);
    count(one, 1);
  }
}

void replica_layout::count(const part& one, std::int64_t sign) {
  for (auto broker : one.on)
    holds_.add(one.topic, broker, sign);
  if (!one.on.empty())
    leads_.add(one.topic, one.on.front(), sign);
}

std::vector<node_id> replica_layout::replicas_of(std::size_t partition) const {
  std::vector<node_id> replicas;
  for (auto broker : brokers_of(partition))
    replicas.push_back(nodes_[broker]);
  return replicas;
}

bool replica_layout::has(std::size_t partition, std::size_t broker) const {
  const auto& on = brokers_of(partition);
  return std::find(on.begin(), on.end(), broker) != on.end();
}

std::int64_t replica_layout::neighbours(std::size_t partition, std::size_t broker, std::size_t except) const {
  const auto& on = brokers_of(partition);
  return std::count_if(on.begin(), on.end(), [&](std::size_t other) {
    return other != broker && other != except && racks_[other] == racks_[broker];
  });
}

void replica_layout::add(std::size_t partition, std::size_t broker) {
  auto& one = parts_[partition];
  count(one, -1);
  one.on.push_back(broker);
  count(one, 1);
}

void replica_layout::drop(std::size_t partition, std::size_t broker) {
  auto& one = parts_[partition];
  count(one, -1);
  std::erase(one.on, broker);
  count(one, 1);
}

void replica_layout::move(std::size_t partition, std::size_t from, std::size_t to) {
  auto& one = parts_[partition];
  count(one, -1);
  std::replace(one.on.begin(), one.on.end(), from, to);
  count(one, 1);
}

void replica_layout::prefer(std::size_t partition, std::size_t broker) {
  auto& one = parts_[partition];
  count(one, -1);
  std::iter_swap(one.on.begin(), std::find(one.on.begin(), one.on.end(), broker));
  count(one, 1);
}

} // namespace troupe::metadata
