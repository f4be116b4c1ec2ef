#include "tests/simulation/cluster/run_plan.hpp"

#include "tests/simulation/applications/applications.hpp"
#include "tests/simulation/cluster/healing/lasting_fault.hpp"
#include "tests/simulation/queues/queue_workload.hpp"
#include "tests/simulation/tiering/tiering_workload.hpp"
#include "tests/simulation/transactions/workload.hpp"
#include "tests/simulation/write_caching/caching_workload.hpp"

namespace troupe::simulation::cluster {

namespace {

bool needs_store(disaster kind) {
  return kind == disaster::clone || kind == disaster::lost_disks || kind == disaster::lagging_store;
}

bool needs_three_voters(disaster kind) { return kind == disaster::lost_majority || kind == disaster::older_node; }

class run_planner {
public:
  run_planner(std::uint64_t seed, const filters& chosen) : seed_(seed), chosen_(chosen) {}

  run_plan draw() && {
    draw_features();
    if (is_on(chosen_.disaster.empty() ? chosen_.disasters : true, 2))
      draw_disasters();
    if (is_on(chosen_.fault.empty() ? chosen_.healing : true, 4))
      lasting_ = draw_lasting_faults(seed_, chosen_.fault, chosen_.only, wanted_, random_);
    fit_features();
    auto& first = run_.first = draw_plan(seed_, chosen_.fault_time_s * 1'000, shape(), features_);
    first.is_operated = is_on(chosen_.operator_steps, first.has(feature::balancing) ? 1 : 2);
    for (const auto& kind : lasting_)
      first.lasting_faults.emplace_back(kind.name);
    plan_workloads(first);
    plan_lasting_faults(first, chosen_.only, random_);
    plan_storage(first);
    spare_for_disasters(first, false);
    complete_plan(first);
    if (run_.link) {
      run_.second = draw_standby(first, is_recovered(true), random_);
      spare_for_disasters(run_.second, true);
    }
    if (first.nodes.front().voters.size() >= 3 && run_.disasters.empty() && lasting_.empty() && !first.clock_jumps)
      first.wrong_clock = static_cast<int>(random_.below(first.nodes.size()));
    plan_producer_pools(first);
    if (run_.link)
      plan_producer_pools(run_.second);
    run_.ends_with_restore = first.tiering && !run_.link && is_on(chosen_.live_restore, 2);
    return std::move(run_);
  }

private:
  /// A lasting fault expects writes before the healing. Clocks that jump together make producers look idle.
  void plan_producer_pools(plan& drawn) {
    if (!lasting_.empty() || drawn.clock_jumps || !random_.one_in(3))
      return;
    drawn.producer_pool_bytes = between(random_, 500, 8'000);
    for (auto& node : drawn.nodes) // a run must not depend on the machine
      node.memory_bytes = node.memory_bytes > 0 ? node.memory_bytes : std::int64_t{4 * limits::gib};
  }

  bool is_on(std::optional<bool> filter, std::uint64_t one_in) {
    auto is_drawn = random_.one_in(one_in);
    return filter.value_or(is_drawn && !chosen_.only);
  }

  void draw_features() {
    for (std::size_t i = 0; i < feature_names.size(); ++i) {
      auto one = static_cast<feature>(i);
      features_.set(one, is_on(chosen_.features.at(i), one == feature::tiering ? 2 : 3));
      wanted_.set(one, chosen_.features.at(i) == true);
    }
    if (chosen_.live_restore == true) {
      features_.set(feature::links, false);
      features_.set(feature::tiering);
      wanted_.set(feature::tiering);
    }
  }

  /// A restore or a clone leaves two clusters' objects in the store, so it is the last disaster or the only such one.
  void draw_disasters() {
    auto may_use_store = chosen_.features.at(static_cast<std::size_t>(feature::tiering)).value_or(!chosen_.only);
    for (auto count = random_.one_in(4) && chosen_.disaster.empty() ? 2 : 1; count > 0; --count) {
      auto kind = static_cast<disaster>(
          chosen_.disaster.empty()
              ? random_.below(may_use_store ? disaster_names.size() : static_cast<std::size_t>(disaster::clone))
              : static_cast<std::size_t>(std::ranges::find(disaster_names, chosen_.disaster) - disaster_names.begin()));
      run_.disasters.push_back({kind, features_.has(feature::links) && kind != disaster::clone && random_.one_in(3)});
      if (needs_store(kind)) {
        features_.set(feature::tiering);
        wanted_.set(feature::tiering);
        may_use_store = false;
      }
      if (kind == disaster::clone)
        break;
    }
  }

  void fit_features() {
    for (const auto& kind : lasting_) {
      features_.remove(kind.excludes);
      features_.add(kind.needs);
    }
    // A lasting fault may take the caches of several nodes.
    if (features_.has(feature::caching))
      caching_ =
          lasting_.empty() && random_.one_in(2) ? caching_plan::test::minority : caching_plan::test::all_replicas;
    if (!features_.has(feature::links)) {
      for (auto& one : run_.disasters)
        one.strikes_standby = false;
      return;
    }
    auto& ending = run_.link.emplace(draw_link_plan(seed_, random_)).ending;
    if (ending == link_ending::repair_and_promotion
        && (!lasting_.empty() || caching_ == caching_plan::test::minority || features_.has(feature::balancing)))
      ending = link_ending::promotion;
    if (ending == link_ending::source_lost && caching_ == caching_plan::test::minority)
      ending = link_ending::failover;
  }

  bool is_recovered(bool standby) const {
    return std::ranges::any_of(run_.disasters, [&](const auto& one) {
      return one.strikes_standby == standby && needs_three_voters(one.kind);
    });
  }

  cluster_shape shape() const {
    cluster_shape needed{.is_redundant = !lasting_.empty()};
    needed.has_three_voters = needed.is_redundant || is_recovered(false)
                              || (run_.link && run_.link->ending == link_ending::repair_and_promotion);
    if (needed.has_three_voters || caching_ == caching_plan::test::minority)
      needed.brokers_min = 3;
    if (features_.has(feature::balancing) && lasting_.empty()) // so that one can be drained
      needed.brokers_min = 4;
    for (const auto& kind : lasting_)
      needed.brokers_min = std::max(needed.brokers_min, kind.brokers_min);
    if (needed.is_redundant || run_.link)
      needed.brokers_max = 4;
    if (chosen_.brokers > 0)
      needed.brokers_min = needed.brokers_max = std::max(chosen_.brokers, needed.brokers_min);
    return needed;
  }

  void plan_workloads(plan& drawn) {
    if (chosen_.brokers > 0)
      drawn.topics.push_back({"wide", chosen_.brokers, 3, 2, workload::plain, drawn.has(feature::compaction)});
    if (drawn.is_operated)
      drawn.add_topic(doomed_topic, 2, workload::plain).is_compacted = drawn.has(feature::compaction);
    if (drawn.features.meets({feature::transactions, feature::queues, feature::links, feature::actor})) {
      drawn.producers = std::min(drawn.producers, 2);
      drawn.consumers = 1;
    }
    if (drawn.has(feature::transactions))
      plan_transactions(drawn, random_);
    if (drawn.has(feature::queues))
      plan_queue(drawn);
    plan_applications(drawn);
    if (run_.link)
      plan_link_source(drawn, *run_.link);
  }

  void plan_storage(plan& drawn) {
    if (caching_)
      plan_caching(drawn, *caching_, random_);
    if (drawn.has(feature::tiering))
      plan_tiering(drawn, random_);
    for (auto& node : drawn.nodes) {
      node.auto_balance |= drawn.has(feature::balancing);
      node.memory_bytes = chosen_.memory_bytes > 0 ? chosen_.memory_bytes : node.memory_bytes;
    }
  }

  void spare_for_disasters(plan& drawn, bool standby) const {
    for (const auto& one : run_.disasters) {
      if (one.strikes_standby != standby)
        continue;
      drawn.gets_clone |= one.kind == disaster::clone;
      for (auto& node : drawn.nodes) // which protects an original that is down while its clone runs
        node.remote_deletion_delay_ms =
            std::max<std::int64_t>(node.remote_deletion_delay_ms, drawn.gets_clone ? 40'000 : 0);
      drawn.rot = false; // the replicas that could repair it may be lost
      // New producer ids come from the wall clock, which must not be behind that of the lost time.
      drawn.clock_jumps &= one.kind != disaster::older_cluster;
    }
  }

  std::uint64_t seed_;
  const filters& chosen_;
  random_source random_{seed_ ^ 0xfea7};
  feature_set features_;
  feature_set wanted_; ///< by a filter or a disaster
  std::vector<lasting_fault_kind> lasting_;
  std::optional<caching_plan::test> caching_;
  run_plan run_;
};

} // namespace

run_plan draw_run(std::uint64_t seed, const filters& chosen) {
  if (!chosen.standalone)
    return run_planner{seed, chosen}.draw();
  run_plan alone{draw_standalone_plan(seed, chosen.fault_time_s * 1'000)};
  if (chosen.memory_bytes > 0)
    alone.first.nodes.front().memory_bytes = chosen.memory_bytes;
  return alone;
}

} // namespace troupe::simulation::cluster
