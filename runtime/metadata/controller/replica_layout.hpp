// Which brokers hold which partitions, counted by topic and by rack: what spreading and balancing both work on.
// Brokers and partitions are indexes into the lists that it was made from.
#pragma once

#include "runtime/metadata/controller/spreading.hpp"

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace troupe::metadata {

/// How many replicas or leaderships each broker has, by topic and in all.
class broker_tally {
public:
  broker_tally(std::size_t topics, std::size_t brokers) : of_topic_(topics * brokers), all_(brokers) {}

  void add(std::size_t topic, std::size_t broker, std::int64_t count) {
    of_topic_[topic * all_.size() + broker] += count;
    all_[broker] += count;
  }

  std::int64_t of(std::size_t topic, std::size_t broker) const { return of_topic_[topic * all_.size() + broker]; }
  std::int64_t total(std::size_t broker) const { return all_[broker]; }

  /// The smaller, the sooner a broker gets one of this topic.
  std::pair<std::int64_t, std::int64_t> load(std::size_t topic, std::size_t broker) const {
    return {of(topic, broker), all_[broker]};
  }

  /// Whether moving one evens out the topic, or evens out the totals and leaves the topic as even as it was.
  bool evens_out(std::size_t topic, std::size_t from, std::size_t to) const {
    auto more = of(topic, from) - of(topic, to);
    return more > 1 || (more == 1 && all_[from] - all_[to] > 1);
  }

private:
  std::vector<std::int64_t> of_topic_;
  std::vector<std::int64_t> all_;
};

class replica_layout {
public:
  /// Replicas on other brokers than these are left out.
  replica_layout(std::span<const spread_broker> brokers, std::span<const spread_partition> partitions);

  std::size_t broker_count() const { return nodes_.size(); }
  std::size_t partition_count() const { return parts_.size(); }
  std::size_t rack_count() const { return rack_count_; }
  std::size_t topic_of(std::size_t partition) const { return parts_[partition].topic; }
  /// The preferred leader first.
  const std::vector<std::size_t>& brokers_of(std::size_t partition) const { return parts_[partition].on; }
  std::vector<node_id> replicas_of(std::size_t partition) const;
  bool has(std::size_t partition, std::size_t broker) const;
  /// How many of the partition's replicas, other than those on `broker` and on `except`, are in `broker`'s rack.
  std::int64_t neighbours(std::size_t partition, std::size_t broker, std::size_t except) const;

  const broker_tally& holds() const { return holds_; }
  /// Counts preferred leaders.
  const broker_tally& leads() const { return leads_; }

  void add(std::size_t partition, std::size_t broker);
  void drop(std::size_t partition, std::size_t broker);
  /// `to` takes the place of `from` in the list of replicas.
  void move(std::size_t partition, std::size_t from, std::size_t to);
  /// The replica on `broker` changes places with the first one.
  void prefer(std::size_t partition, std::size_t broker);

private:
  struct part {
    std::size_t topic;
    std::vector<std::size_t> on;
  };

  void count(const part& one, std::int64_t sign);

  std::vector<node_id> nodes_;
  std::vector<std::size_t> racks_; ///< by broker
  std::size_t rack_count_ = 0;
  std::vector<part> parts_;
  broker_tally holds_;
  broker_tally leads_;
};

} // namespace troupe::metadata
