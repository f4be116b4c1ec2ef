#include "runtime/coordinator/consumer/assignors.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

namespace troupe::coordinator {

namespace {

/// By topic.
std::vector<std::vector<std::size_t>> subscribers_of(const assignment_input& input) {
  std::vector<std::vector<std::size_t>> subscribers(input.topics.size());
  for (std::size_t member = 0; member < input.members.size(); ++member)
    for (auto topic : input.members[member].topics)
      subscribers[topic].push_back(member);
  return subscribers;
}

class uniform_assignment {
public:
  explicit uniform_assignment(const assignment_input& input) : input_(input), shares_(input.members.size()) {}

  std::vector<partition_set> compute() {
    assign_free(keep_previous());
    while (balance()) {
    }
    std::vector<partition_set> targets;
    for (const auto& one : shares_) {
      auto& target = targets.emplace_back();
      for (const auto& [topic, partitions] : one.by_topic)
        for (auto partition : partitions)
          target.push_back({input_.topics[topic].id, partition_id{partition}});
      std::ranges::sort(target);
    }
    return targets;
  }

private:
  struct share {
    std::map<std::size_t, std::vector<std::int32_t>> by_topic;
    std::size_t load = 0;
  };
  using load_order = std::set<std::pair<std::size_t, std::size_t>>; ///< load and member
  using taken_partitions = std::vector<std::vector<bool>>;          ///< by topic and partition

  bool subscribes(std::size_t member, std::size_t topic) const {
    return std::ranges::binary_search(input_.members[member].topics, topic);
  }

  void give(std::size_t member, std::size_t topic, std::int32_t partition) {
    shares_[member].by_topic[topic].push_back(partition);
    ++shares_[member].load;
  }

  taken_partitions keep_previous() {
    taken_partitions taken;
    std::map<topic_id, std::size_t> positions;
    for (const auto& topic : input_.topics) {
      positions[topic.id] = taken.size();
      taken.emplace_back(static_cast<std::size_t>(topic.partitions));
    }
    for (std::size_t member = 0; member < shares_.size(); ++member)
      for (const auto& one : input_.members[member].previous) {
        auto topic = positions.find(one.topic);
        if (topic == positions.end() || !subscribes(member, topic->second))
          continue;
        auto& flags = taken[topic->second];
        if (auto index = static_cast<std::size_t>(one.partition.value()); index < flags.size() && !flags[index]) {
          flags[index] = true;
          give(member, topic->second, one.partition.value());
        }
      }
    return taken;
  }

  /// Topics with few subscribers go first, because they leave the least choice.
  void assign_free(const taken_partitions& taken) {
    auto subscribers = subscribers_of(input_);
    std::vector<std::size_t> topics(taken.size());
    std::iota(topics.begin(), topics.end(), std::size_t{0});
    std::ranges::sort(topics, {}, [&](auto topic) { return std::pair{subscribers[topic].size(), topic}; });
    auto is_busier = [this](auto a, auto b) { return std::pair{shares_[a].load, a} > std::pair{shares_[b].load, b}; };
    for (auto topic : topics) {
      auto& heap = subscribers[topic];
      std::ranges::make_heap(heap, is_busier);
      for (std::size_t partition = 0; partition < taken[topic].size() && !heap.empty(); ++partition)
        if (!taken[topic][partition]) {
          std::ranges::pop_heap(heap, is_busier);
          give(heap.back(), topic, static_cast<std::int32_t>(partition));
          std::ranges::push_heap(heap, is_busier);
        }
    }
  }

  /// Moves partitions from the busiest members to the least busy ones that can take them. False if none moved.
  bool balance() {
    load_order order;
    for (std::size_t member = 0; member < shares_.size(); ++member)
      order.emplace(shares_[member].load, member);
    auto has_moved = false;
    while (!order.empty()) {
      auto [load, donor] = order.extract(std::prev(order.end())).value();
      for (auto next = order.begin(); next != order.end() && next->first + 1 < load; ++next)
        if (auto receiver = next->second; move_one(donor, receiver)) {
          order.erase(next);
          order.emplace(shares_[receiver].load, receiver);
          order.emplace(load - 1, donor);
          has_moved = true;
          break;
        }
    }
    return has_moved;
  }

  /// Takes the topics in turn, so that each is spread over the members.
  bool move_one(std::size_t donor, std::size_t receiver) {
    auto& held = shares_[donor].by_topic;
    auto next = held.upper_bound(last_moved_topic_);
    for (auto left = held.size(); left > 0; --left, ++next) {
      if (next == held.end())
        next = held.begin();
      if (!subscribes(receiver, next->first))
        continue;
      last_moved_topic_ = next->first;
      give(receiver, next->first, next->second.back());
      --shares_[donor].load;
      next->second.pop_back();
      if (next->second.empty())
        held.erase(next);
      return true;
    }
    return false;
  }

  const assignment_input& input_;
  std::vector<share> shares_; ///< by member
  std::size_t last_moved_topic_ = 0;
};

} // namespace

std::vector<partition_set> assign_uniform(const assignment_input& input) { return uniform_assignment{input}.compute(); }

std::vector<partition_set> assign_range(const assignment_input& input) {
  std::vector<partition_set> targets(input.members.size());
  auto subscribers = subscribers_of(input);
  for (std::size_t i = 0; i < input.topics.size(); ++i) {
    const auto& topic = input.topics[i];
    auto members_left = static_cast<std::int32_t>(subscribers[i].size());
    std::int32_t next = 0;
    for (auto member : subscribers[i]) {
      for (auto end = next + (topic.partitions - next + members_left - 1) / members_left; next < end; ++next)
        targets[member].push_back({topic.id, partition_id{next}});
      --members_left;
    }
  }
  for (auto& target : targets)
    std::ranges::sort(target);
  return targets;
}

} // namespace troupe::coordinator
