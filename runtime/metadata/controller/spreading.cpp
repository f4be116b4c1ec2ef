#include "runtime/metadata/controller/spreading.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <tuple>

namespace troupe::metadata {

namespace {

/// How many each broker has, by topic and in all. Brokers are numbers here.
class tally {
public:
  tally(std::size_t topics, std::size_t brokers)
      : of_topic_(topics, std::vector<std::int64_t>(brokers)), all_(brokers) {}

  void add(std::size_t topic, std::size_t broker, std::int64_t count) {
    of_topic_[topic][broker] += count;
    all_[broker] += count;
  }

  /// The smaller, the sooner a broker gets one of this topic.
  std::pair<std::int64_t, std::int64_t> load(std::size_t topic, std::size_t broker) const {
    return {of_topic_[topic][broker], all_[broker]};
  }

  /// Whether it gets more even if one goes from here to there: within the topic, or over all and no worse within it.
  bool evens_out(std::size_t topic, std::size_t from, std::size_t to) const {
    auto more = of_topic_[topic][from] - of_topic_[topic][to];
    return more > 1 || (more == 1 && all_[from] - all_[to] > 1);
  }

private:
  std::vector<std::vector<std::int64_t>> of_topic_;
  std::vector<std::int64_t> all_;
};

class spreading {
public:
  spreading(const std::vector<spread_broker>& brokers, const std::vector<spread_partition>& partitions,
            std::size_t topics)
      : brokers_(brokers), holds_(topics, brokers.size()), leads_(topics, brokers.size()) {
    std::map<node_id, std::size_t> numbers;
    for (std::size_t i = 0; i < brokers.size(); ++i)
      numbers[brokers[i].node] = i;
    for (auto& partition : partitions) {
      auto& mine = parts_.emplace_back(part{partition.topic, {}});
      for (auto node : partition.replicas)
        if (auto found = numbers.find(node); found != numbers.end())
          mine.on.push_back(found->second);
      for (auto broker : mine.on)
        holds_.add(mine.topic, broker, 1);
    }
  }

  void resize(std::size_t number, std::size_t wanted) {
    auto& one = parts_[number];
    while (one.on.size() > wanted)
      drop_one(one);
    while (one.on.size() < wanted)
      add_one(one);
  }

  /// Each step makes racks more, or else what is uneven less: there is an end.
  void even_out_replicas() {
    for (auto has_moved = true; has_moved;) {
      has_moved = false;
      for (auto& one : parts_)
        for (auto& from : one.on)
          has_moved |= move_one(one, from);
    }
  }

  /// Nothing is copied for that: a replica only changes places with the first one.
  void even_out_leaders() {
    for (auto& one : parts_)
      leads_.add(one.topic, one.on.front(), 1);
    for (auto has_moved = true; has_moved;) {
      has_moved = false;
      for (auto& one : parts_)
        for (auto& other : one.on)
          if (leads_.evens_out(one.topic, one.on.front(), other)) {
            leads_.add(one.topic, one.on.front(), -1);
            leads_.add(one.topic, other, 1);
            std::swap(one.on.front(), other);
            has_moved = true;
          }
    }
  }

  std::vector<std::vector<node_id>> take() const {
    std::vector<std::vector<node_id>> placed;
    for (auto& one : parts_) {
      auto& replicas = placed.emplace_back();
      for (auto broker : one.on)
        replicas.push_back(brokers_[broker].node);
    }
    return placed;
  }

private:
  struct part {
    std::size_t topic;
    std::vector<std::size_t> on; ///< brokers
  };

  bool has(const part& one, std::size_t broker) const {
    return std::find(one.on.begin(), one.on.end(), broker) != one.on.end();
  }

  /// How many other replicas are on this broker's rack.
  std::int64_t neighbours(const part& one, std::size_t broker, std::size_t but) const {
    return std::count_if(one.on.begin(), one.on.end(), [&](std::size_t other) {
      return other != broker && other != but && brokers_[other].rack == brokers_[broker].rack;
    });
  }

  void add_one(part& one) {
    std::size_t best = brokers_.size();
    for (std::size_t broker = 0; broker < brokers_.size(); ++broker)
      if (!has(one, broker) && (best == brokers_.size() || price(one, broker) < price(one, best)))
        best = broker;
    one.on.push_back(best);
    holds_.add(one.topic, best, 1);
  }

  void drop_one(part& one) {
    auto worst = std::max_element(one.on.begin(), one.on.end(),
                                  [&](std::size_t a, std::size_t b) { return price(one, a) < price(one, b); });
    holds_.add(one.topic, *worst, -1);
    one.on.erase(worst);
  }

  std::tuple<std::int64_t, std::pair<std::int64_t, std::int64_t>> price(const part& one, std::size_t broker) const {
    return {neighbours(one, broker, broker), holds_.load(one.topic, broker)};
  }

  bool move_one(const part& one, std::size_t& from) {
    auto near = neighbours(one, from, from);
    auto best = from;
    for (std::size_t to = 0; to < brokers_.size(); ++to) {
      if (has(one, to))
        continue;
      auto then = neighbours(one, to, from);
      auto is_better = then < near || (then == near && holds_.evens_out(one.topic, from, to));
      if (is_better
          && (best == from
              || std::tuple{then, holds_.load(one.topic, to)}
                     < std::tuple{neighbours(one, best, from), holds_.load(one.topic, best)}))
        best = to;
    }
    if (best == from)
      return false;
    holds_.add(one.topic, from, -1);
    holds_.add(one.topic, best, 1);
    from = best;
    return true;
  }

  const std::vector<spread_broker>& brokers_;
  std::vector<part> parts_;
  tally holds_;
  tally leads_;
};

} // namespace

result<std::vector<std::vector<node_id>>> spread(const std::vector<spread_broker>& brokers,
                                                 const std::vector<spread_partition>& partitions,
                                                 std::size_t replication_factor) {
  std::size_t topics = 0;
  for (auto& partition : partitions)
    topics = std::max(topics, partition.topic + 1);
  spreading all{brokers, partitions, topics};
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    auto wanted = replication_factor > 0 ? replication_factor : std::max<std::size_t>(partitions[i].replicas.size(), 1);
    if (wanted > brokers.size())
      return fail(errc::invalid_replication_factor, std::to_string(wanted)
                                                        + " replicas were requested, but there are only "
                                                        + std::to_string(brokers.size()) + " eligible brokers");
    all.resize(i, wanted);
  }
  all.even_out_replicas();
  all.even_out_leaders();
  return all.take();
}

} // namespace troupe::metadata
