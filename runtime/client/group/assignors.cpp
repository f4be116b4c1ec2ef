#include <troupe/assignor.hpp>

#include <algorithm>
#include <numeric>

namespace troupe::client {

namespace {

using member_list = std::vector<member_subscription>;

std::vector<std::size_t> subscribers_of(const member_list& members, const std::string& topic) {
  std::vector<std::size_t> found;
  for (std::size_t i = 0; i < members.size(); ++i)
    if (members[i].topics.contains(topic))
      found.push_back(i);
  return found;
}

named_partition nth_partition(const std::string& topic, std::size_t number) {
  return {topic, partition_id{static_cast<std::int32_t>(number)}};
}

group_assignment assign_ranges(const member_list& members, const topic_leaders& topics) {
  group_assignment given;
  for (auto& [topic, partitions] : topics) {
    auto subscribers = subscribers_of(members, topic);
    std::size_t next = 0;
    for (std::size_t i = 0; i < subscribers.size(); ++i) {
      auto share = partitions.size() / subscribers.size() + (i < partitions.size() % subscribers.size() ? 1 : 0);
      for (auto end = next + share; next < end; ++next)
        given[members[subscribers[i]].member_id].partitions.insert(nth_partition(topic, next));
    }
  }
  return given;
}

group_assignment assign_round_robin(const member_list& members, const topic_leaders& topics) {
  group_assignment given;
  std::size_t turn = 0;
  for (auto& [topic, partitions] : topics) {
    auto subscribers = subscribers_of(members, topic);
    for (std::size_t i = 0; i < partitions.size() && !subscribers.empty(); ++i, ++turn) {
      auto next = std::ranges::lower_bound(subscribers, turn);
      turn = next == subscribers.end() ? subscribers.front() : *next;
      given[members[turn].member_id].partitions.insert(nth_partition(topic, i));
    }
  }
  return given;
}

/// Members keep what they own, free partitions go to the least loaded subscriber, and then partitions move away from
/// the most loaded members for as long as that evens out the load.
class sticky_assignment {
public:
  sticky_assignment(const member_list& members, const topic_leaders& topics) : held_(members.size()) {
    partition_set unowned;
    for (auto& [topic, partitions] : topics) {
      auto& subscribers = subscribers_[topic] = subscribers_of(members, topic);
      for (std::size_t i = 0; i < partitions.size() && !subscribers.empty(); ++i)
        unowned.insert(nth_partition(topic, i));
    }
    for (std::size_t i = 0; i < members.size(); ++i)
      for (auto& partition : members[i].owned)
        if (members[i].topics.contains(partition.topic) && unowned.erase(partition) > 0)
          held_[i].insert(partition);
    std::vector<named_partition> scarce_first{unowned.begin(), unowned.end()};
    std::ranges::stable_sort(scarce_first, {}, [this](auto& one) { return subscribers_.at(one.topic).size(); });
    for (auto& partition : scarce_first)
      held_[least_loaded(partition.topic)].insert(partition);
    while (move_one()) {
    }
  }

  const partition_set& of(std::size_t member) const { return held_[member]; }

private:
  std::size_t least_loaded(const std::string& topic) const {
    return std::ranges::min(subscribers_.at(topic), {}, [this](auto member) { return held_[member].size(); });
  }

  bool move_one() {
    std::vector<std::size_t> by_load(held_.size());
    std::iota(by_load.begin(), by_load.end(), 0);
    std::ranges::stable_sort(by_load, std::greater{}, [this](auto member) { return held_[member].size(); });
    for (auto member : by_load) {
      auto& from = held_[member];
      for (auto one = from.begin(); one != from.end(); one = from.upper_bound({one->topic, partition_id{INT32_MAX}}))
        if (auto& to = held_[least_loaded(one->topic)]; to.size() + 1 < from.size()) {
          to.insert(from.extract(one));
          return true;
        }
    }
    return false;
  }

  std::map<std::string, std::vector<std::size_t>> subscribers_;
  std::vector<partition_set> held_; ///< by member
};

group_assignment assign_sticky(const member_list& members, const topic_leaders& topics) {
  const sticky_assignment balanced{members, topics};
  group_assignment given;
  for (std::size_t i = 0; i < members.size(); ++i)
    given[members[i].member_id].partitions = balanced.of(i);
  return given;
}

} // namespace

assignor range_assignor() { return {"range", assign_ranges}; }
assignor round_robin_assignor() { return {"roundrobin", assign_round_robin}; }
assignor cooperative_sticky_assignor() { return {"cooperative-sticky", assign_sticky, true}; }

} // namespace troupe::client
