// Nodes that are added, drained, or lost for good.
#include "runtime/recovery/markers.hpp"
#include "runtime/recovery/quorum_recovery.hpp"
#include "tests/simulation/cluster/healing/lasting_fault.hpp"
#include "tests/simulation/cluster/healing/operator_client.hpp"

#include <algorithm>
#include <map>

namespace troupe::simulation::cluster {

namespace {

void turn_on_balancing(plan& drawn, random_source& random) {
  auto replace_after_ms = 5'000 + static_cast<std::int64_t>(random.below(15'000));
  auto is_throttled = random.one_in(2);
  auto moves_max = random.one_in(2) ? 1 : config::node_options{}.balance_moves_max;
  for (auto& node : drawn.nodes) {
    node.auto_balance = true;
    node.broker_replace_after_ms = replace_after_ms;
    node.balance_moves_max = moves_max;
    if (is_throttled)
      node.balance_bytes_per_second = 8 * limits::kib;
  }
}

void plan_a_spare(plan& drawn, random_source& random) {
  turn_on_balancing(drawn, random);
  drawn.nodes[static_cast<std::size_t>(add_spare(drawn, "broker"))].is_spare_controller = true;
}

/// A drain needs no auto_balance.
void plan_a_drain(plan& drawn, random_source& random) {
  if (random.one_in(2))
    turn_on_balancing(drawn, random);
}

/// Two lost nodes must not hold all replicas of a partition.
void plan_a_recovery(plan& drawn, random_source&) { drawn.topics.resize(1); }

class node_change : public lasting_fault {
public:
  explicit node_change(const healing_parts& parts) : lasting_fault(parts) {
    auto made = std::make_unique<operator_client>(parts.world, parts.random.next());
    operator_ = made.get();
    parts.clients.push_back(std::move(made));
  }

  std::int64_t reaction_max_ms() const override { return 90'000; }

  void after_turn(std::optional<int>) override {
    if (!restarts_ || parts_.nodes.what_is_missing().find("reassigned") == std::string::npos)
      return;
    note(*restarts_, "restarts during a move");
    parts_.nodes.take_away(*restarts_, true);
    parts_.nodes.bring_in(*restarts_);
    restarts_.reset();
  }

protected:
  int spare() const { return *parts_.world.drawn.spares.begin(); }

  /// In half of the runs, a node loses its power once replicas move.
  fault_began with_a_restart() {
    if (parts_.random.one_in(2))
      return {};
    restarts_ = draw_victim(false);
    return {{node(*restarts_).id()}};
  }

  int replicas_on(int place) const {
    int count = 0;
    image().for_each_topic([&](const metadata::topic& topic) {
      for (const auto& partition : topic.partitions)
        count += static_cast<int>(std::ranges::count(partition.replicas, node(place).id()));
    });
    return count;
  }

  std::string still_holds(int place) const {
    auto count = replicas_on(place);
    return count == 0
               ? ""
               : " node " + std::to_string(node(place).id().value()) + " has " + std::to_string(count) + " replicas;";
  }

  /// Empty if the running brokers differ by at most two replicas.
  std::string imbalance() const {
    std::vector<int> counts;
    for (auto place : running(true))
      counts.push_back(replicas_on(place));
    auto [least, most] = std::ranges::minmax(counts);
    return most - least <= 2 ? ""
                             : " brokers have " + std::to_string(least) + " to " + std::to_string(most) + " replicas;";
  }

  /// Its machine either refuses connections or is silent.
  void lose(int place) {
    note(place, "is lost with its disk");
    if (parts_.random.one_in(2))
      for (const auto& other : parts_.world.nodes)
        if (other->number() != place)
          parts_.network.cut(node(place).id(), other->id());
    parts_.nodes.take_away(place, true);
  }

  operator_client* operator_ = nullptr;

private:
  std::optional<int> restarts_;
};

class new_broker final : public node_change {
public:
  using node_change::node_change;

  fault_began begin() override {
    note(spare(), "joins");
    parts_.nodes.bring_in(spare());
    return with_a_restart();
  }

  std::string missing() override { return parts_.nodes.what_is_missing() + imbalance(); }
};

/// A spare joins at that moment. It takes over the replicas, and the vote if the lost node had one.
class lost_node : public node_change {
public:
  using node_change::node_change;

  std::string missing() override {
    const auto& voters = operator_->voters();
    auto is_replaced = voters.size() == 3 && !voters.contains(node(victim_).id());
    return parts_.nodes.what_is_missing() + still_holds(victim_) + (is_replaced ? "" : " a voter is missing;");
  }

protected:
  fault_began replace(int victim) {
    lose(victim_ = victim);
    parts_.nodes.bring_in(spare());
    return {{node(victim_).id()}};
  }

private:
  int victim_ = 0;
};

class lost_broker final : public lost_node {
public:
  using lost_node::lost_node;

  fault_began begin() override { return replace(running(true).back()); }
};

class lost_voter final : public lost_node {
public:
  using lost_node::lost_node;

  fault_began begin() override { return replace(draw_voter()); }
};

class drained_broker final : public node_change {
public:
  using node_change::node_change;

  fault_began begin() override {
    note(victim_, "is drained");
    operator_->set_drained(node(victim_).id(), true);
    return with_a_restart();
  }

  std::string missing() override { return parts_.nodes.what_is_missing() + still_holds(victim_); }

  void after_turn(std::optional<int> ran) override {
    node_change::after_turn(ran);
    auto count = replicas_on(victim_);
    if (std::exchange(held_, count) < count && image().find_broker(node(victim_).id())->drained)
      parts_.world.report.fail(outcome::correctness, "drain: a drained broker got a new replica");
  }

  void end() override {
    operator_->set_drained(node(victim_).id(), false);
    auto refills = node(victim_).options().auto_balance;
    parts_.run_until("the undrain", reaction_max_ms(), [&]() -> std::string {
      return !operator_->is_done() ? " it was not accepted;" : refills ? imbalance() : "";
    });
  }

private:
  int victim_ = draw_victim(true);
  int held_ = INT_MAX;
};

/// Two of the three voters are lost. An operator takes the steps that `troupe recover` prints.
class lost_majority final : public node_change {
public:
  using node_change::node_change;

  fault_began begin() override {
    auto survivor = draw_voter();
    auto lost = running(false);
    std::erase_if(lost, [&](int place) { return place == survivor || !node(place).options().is_controller(); });
    for (auto place : lost)
      lose(place);
    parts_.run_for(between(1'000, 10'000));
    auto stopped = running(false);
    for (auto place : stopped)
      parts_.nodes.take_away(place, parts_.random.one_in(2));
    if (auto done = recover(survivor, stopped); !done)
      parts_.world.report.fail(outcome::correctness, "recover: " + done.error().message());
    parts_.network.heal_all();
    parts_.nodes.bring_in(survivor);
    parts_.run_for(between(0, 3'000));
    for (auto place : lost)
      node(place).wipe();
    fault_began limits{.affected = {}, .write_max_ms = 20'000, .stale_max_ms = std::nullopt};
    for (const auto& one : parts_.world.nodes) {
      parts_.nodes.bring_in(one->number());
      limits.affected.push_back(one->id());
    }
    return limits;
  }

  std::string missing() override {
    return parts_.nodes.what_is_missing() + (operator_->voters().size() == 3 ? "" : " voters are missing;");
  }

private:
  result<void> recover(int survivor, const std::vector<int>& stopped) {
    auto& first = node(survivor);
    auto planned =
        recovery::plan_recovery(first.disk(), first.options().data_directory, first.id(), first.clock().wall());
    auto done = planned.and_then([&](const auto& plan) { return recovery::recover(first.disk(), plan); });
    for (auto place : stopped)
      if (done && place != survivor)
        done = rejoin(node(place), planned->lineage);
    return done;
  }

  /// The simulated network has no handshake, in which a real node finds that it is fenced.
  static result<void> rejoin(member& one, const cluster_lineage& lineage) {
    const auto& directory = one.options().data_directory;
    return recovery::write_marker(one.disk(), directory, recovery::marker::fenced, lineage)
        .and_then([&] { return recovery::plan_rejoin(one.disk(), directory, one.id()); })
        .and_then([&](const auto& plan) { return recovery::rejoin(one.disk(), plan); });
  }
};

} // namespace

std::vector<lasting_fault_kind> changing_node_faults() {
  return {{"new-broker", 3, make_fault<new_broker>, plan_a_spare},
          {"lost-broker", 4, make_fault<lost_broker>, plan_a_spare},
          {"lost-voter", 3, make_fault<lost_voter>, plan_a_spare},
          {"drain", 4, make_fault<drained_broker>, plan_a_drain},
          {"lost-majority", 3, make_fault<lost_majority>, plan_a_recovery}};
}

} // namespace troupe::simulation::cluster
