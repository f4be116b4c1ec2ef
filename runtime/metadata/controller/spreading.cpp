#include "runtime/metadata/controller/spreading.hpp"

#include "runtime/metadata/controller/replica_layout.hpp"

#include <algorithm>
#include <cstdint>
#include <tuple>

namespace troupe::metadata {

namespace {

class spreading {
public:
  spreading(const std::vector<spread_broker>& brokers, const std::vector<spread_partition>& partitions)
      : brokers_(brokers), layout_(brokers, partitions) {}

  std::size_t eligible_brokers(std::size_t partition) const {
    auto count = layout_.brokers_of(partition).size();
    for (std::size_t broker = 0; broker < layout_.broker_count(); ++broker)
      count += may_get(partition, broker) ? 1 : 0;
    return count;
  }

  void resize(std::size_t partition, std::size_t wanted) {
    while (layout_.brokers_of(partition).size() > wanted)
      drop_one(partition);
    while (layout_.brokers_of(partition).size() < wanted)
      add_one(partition);
  }

  /// Each step makes racks more, or else what is uneven less: there is an end.
  void even_out_replicas() {
    for (auto has_moved = true; has_moved;) {
      has_moved = false;
      for (std::size_t partition = 0; partition < layout_.partition_count(); ++partition)
        for (auto from : layout_.brokers_of(partition))
          has_moved |= move_one(partition, from);
    }
  }

  /// Nothing is copied for that: a replica only changes places with the first one.
  void even_out_leaders() {
    for (auto has_moved = true; has_moved;) {
      has_moved = false;
      for (std::size_t partition = 0; partition < layout_.partition_count(); ++partition)
        for (auto other : layout_.brokers_of(partition))
          if (layout_.leads().evens_out(layout_.topic_of(partition), layout_.brokers_of(partition).front(), other)) {
            layout_.prefer(partition, other);
            has_moved = true;
          }
    }
  }

  std::vector<std::vector<node_id>> take() const {
    std::vector<std::vector<node_id>> placed;
    for (std::size_t partition = 0; partition < layout_.partition_count(); ++partition)
      placed.push_back(layout_.replicas_of(partition));
    return placed;
  }

private:
  bool may_get(std::size_t partition, std::size_t broker) const {
    return !brokers_[broker].is_cordoned && !layout_.has(partition, broker);
  }

  /// Of a replica on `broker`, in place of the one on `except`.
  std::tuple<std::int64_t, std::pair<std::int64_t, std::int64_t>> price(std::size_t partition, std::size_t broker,
                                                                        std::size_t except) const {
    return {layout_.neighbours(partition, broker, except), layout_.holds().load(layout_.topic_of(partition), broker)};
  }

  void add_one(std::size_t partition) {
    auto none = layout_.broker_count();
    auto best = none;
    for (std::size_t broker = 0; broker < layout_.broker_count(); ++broker)
      if (may_get(partition, broker)
          && (best == none || price(partition, broker, broker) < price(partition, best, best)))
        best = broker;
    layout_.add(partition, best);
  }

  void drop_one(std::size_t partition) {
    const auto& on = layout_.brokers_of(partition);
    layout_.drop(partition, *std::max_element(on.begin(), on.end(), [&](std::size_t a, std::size_t b) {
                   return price(partition, a, a) < price(partition, b, b);
                 }));
  }

  bool move_one(std::size_t partition, std::size_t from) {
    auto near = layout_.neighbours(partition, from, from);
    auto best = from;
    for (std::size_t to = 0; to < layout_.broker_count(); ++to) {
      if (!may_get(partition, to))
        continue;
      auto then = layout_.neighbours(partition, to, from);
      auto is_better =
          then < near || (then == near && layout_.holds().evens_out(layout_.topic_of(partition), from, to));
      if (is_better && (best == from || price(partition, to, from) < price(partition, best, from)))
        best = to;
    }
    if (best != from)
      layout_.move(partition, from, best);
    return best != from;
  }

  const std::vector<spread_broker>& brokers_;
  replica_layout layout_;
};

} // namespace

result<std::vector<std::vector<node_id>>> spread(const std::vector<spread_broker>& brokers,
                                                 const std::vector<spread_partition>& partitions,
                                                 std::size_t replication_factor) {
  spreading all{brokers, partitions};
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    auto wanted = replication_factor > 0 ? replication_factor : std::max<std::size_t>(partitions[i].replicas.size(), 1);
    if (auto eligible = all.eligible_brokers(i); wanted > eligible)
      return fail(errc::invalid_replication_factor, std::to_string(wanted)
                                                        + " replicas were requested, but there are only "
                                                        + std::to_string(eligible) + " eligible brokers");
    all.resize(i, wanted);
  }
  all.even_out_replicas();
  all.even_out_leaders();
  return all.take();
}

} // namespace troupe::metadata
