#define CAF_SUITE move_planner

#include "runtime/metadata/controller/move_planner.hpp"

#include "runtime/base/random.hpp"
#include "runtime/metadata/node_list.hpp"
#include "tests/support/wall_time.hpp"

#include <chrono>
#include <set>

#include <caf/test/unit_test.hpp>

using namespace troupe;
using namespace troupe::metadata;

namespace {

constexpr std::int64_t gib = limits::gib;

std::size_t index_of(node_id node) { return static_cast<std::size_t>(node.value()); }

cluster_load random_cluster(random_source& random, std::size_t brokers, std::size_t partitions) {
  cluster_load cluster;
  auto racks = 1 + random.below(4);
  for (std::size_t i = 0; i < brokers; ++i) {
    cluster.brokers.push_back({node_id{static_cast<std::int32_t>(i)}, std::to_string(random.below(racks))});
    cluster.broker_loads.emplace_back();
  }
  auto used = 3 + random.below(brokers - 2);
  for (std::size_t i = 0; i < partitions; ++i) {
    auto& one = cluster.partitions.emplace_back(spread_partition{i / 8, {}});
    while (one.replicas.size() < 1 + one.topic % 3)
      if (node_id node{static_cast<std::int32_t>(random.below(used))}; !contains(one.replicas, node))
        one.replicas.push_back(node);
    cluster.partition_loads.push_back({static_cast<std::int64_t>(random.below(random.one_in(4) ? 20 * gib : gib))});
  }
  return cluster;
}

void add_trouble(random_source& random, cluster_load& cluster) {
  for (auto& load : cluster.broker_loads) {
    load.capacity_bytes = static_cast<std::int64_t>(100 + random.below(300)) * gib;
    load.other_bytes = load.capacity_bytes / 100 * static_cast<std::int64_t>(random.below(86));
    if (random.one_in(8))
      load.leaves = random.one_in(2) ? move_cause::drain : move_cause::lost_broker;
    load.accepts = !load.leaves && !random.one_in(8);
  }
  for (auto& load : cluster.partition_loads)
    load.mobility = random.one_in(6) ? mobility::if_required : random.one_in(20) ? mobility::fixed : mobility::free;
}

std::size_t racks_of(const cluster_load& cluster, const std::vector<node_id>& replicas) {
  std::set<std::string> racks;
  for (auto node : replicas)
    racks.insert(cluster.brokers[index_of(node)].rack);
  return racks.size();
}

bool is_allowed(const cluster_load& cluster, const planned_move& move) {
  const auto& before = cluster.partitions[move.partition].replicas;
  auto mobility = cluster.partition_loads[move.partition].mobility;
  auto accepts = [&](node_id node) { return cluster.broker_loads[index_of(node)].accepts; };
  auto leaves = [&](node_id node) { return cluster.broker_loads[index_of(node)].leaves.has_value(); };
  if (std::set(move.replicas.begin(), move.replicas.end()).size() != before.size() || move.replicas == before
      || !std::ranges::all_of(without(move.replicas, before), accepts))
    return false;
  if (move.cause == move_cause::drain || move.cause == move_cause::lost_broker)
    return mobility != mobility::fixed && std::ranges::all_of(without(before, move.replicas), leaves);
  return mobility == mobility::free && racks_of(cluster, move.replicas) >= racks_of(cluster, before);
}

/// Carries out plans until one is empty, and returns the number of copied replicas. No layout may come twice.
std::size_t converge(cluster_load& cluster, const plan_limits& limits) {
  std::set<std::vector<std::vector<node_id>>> seen;
  for (std::size_t copied = 0;;) {
    std::vector<std::vector<node_id>> layout;
    for (const auto& one : cluster.partitions)
      layout.push_back(one.replicas);
    if (!seen.insert(layout).second || seen.size() > 1'000)
      CAF_FAIL("the plans do not converge");
    auto plan = plan_moves(cluster, limits);
    if (plan.moves.empty())
      return copied;
    if (plan.moves.size() > std::max<std::size_t>(limits.moves_max, 2))
      CAF_FAIL("too many moves");
    for (const auto& move : plan.moves) {
      if (!is_allowed(cluster, move))
        CAF_FAIL("a forbidden move, with the cause " << std::string{cause_name(move.cause)});
      auto& replicas = cluster.partitions[move.partition].replicas;
      copied += without(move.replicas, replicas).size();
      replicas = move.replicas;
    }
  }
}

std::vector<std::size_t> counts_of(const cluster_load& cluster) {
  std::vector<std::size_t> counts(cluster.brokers.size());
  for (const auto& one : cluster.partitions)
    for (auto node : one.replicas)
      ++counts[index_of(node)];
  return counts;
}

} // namespace

CAF_TEST(plans converge and break no rule whatever the disks and brokers are like) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    CAF_MESSAGE("seed " << seed);
    random_source random{seed};
    auto cluster = random_cluster(random, 3 + random.below(6), 8 + random.below(40));
    add_trouble(random, cluster);
    auto copied = converge(cluster, {.moves_max = 1 + random.below(8), .disk_percent_max = 85});
    CAF_CHECK_LESS_OR_EQUAL(copied, 4 * cluster.partitions.size());
  }
}

CAF_TEST(replicas end up in as many racks as possible) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    random_source random{seed};
    auto cluster = random_cluster(random, 3 + random.below(6), 24);
    converge(cluster, {.moves_max = 8});
    std::vector<node_id> all;
    for (const auto& broker : cluster.brokers)
      all.push_back(broker.node);
    auto is_spread = [&](const spread_partition& one) {
      return racks_of(cluster, one.replicas) == std::min(one.replicas.size(), racks_of(cluster, all));
    };
    CAF_CHECK(std::ranges::all_of(cluster.partitions, is_spread));
  }
}

CAF_TEST(counts are evened out with the fewest copies) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    random_source random{seed};
    auto cluster = random_cluster(random, 3 + random.below(6), 8 + random.below(40));
    for (auto& broker : cluster.brokers)
      broker.rack.clear();
    for (auto& load : cluster.partition_loads)
      load.size_bytes = 0;
    auto before = counts_of(cluster);
    auto copied = converge(cluster, {.moves_max = 1 + random.below(8)});
    auto after = counts_of(cluster);
    CAF_CHECK_LESS_OR_EQUAL(std::ranges::max(after) - std::ranges::min(after), 1U);
    std::size_t gained = 0;
    for (std::size_t i = 0; i < after.size(); ++i)
      gained += after[i] - std::min(before[i], after[i]);
    CAF_CHECK_EQUAL(copied, gained);
  }
}

CAF_TEST(a plan for 10000 partitions is quick) {
  random_source random{1};
  auto cluster = random_cluster(random, 30, 10'000);
  auto began = std::chrono::steady_clock::now();
  CAF_CHECK_EQUAL(plan_moves(cluster, {.moves_max = 16}).moves.size(), 16U);
  for (auto& load : cluster.partition_loads)
    load.mobility = mobility::if_required; // every pair of brokers is searched in vain
  CAF_CHECK(plan_moves(cluster, {.moves_max = 16}).moves.empty());
  CAF_CHECK(troupe::test::meets_benchmark(began, std::chrono::seconds{5}));
}
