// Nodes that are added, drained, or lost for good.
#include "tests/simulation/cluster/healing/lasting_fault.hpp"
#include "tests/simulation/cluster/healing/operator_client.hpp"
#include "tests/simulation/cluster/stored.hpp"
#include "tests/simulation/disasters/recovery.hpp"

#include <algorithm>
#include <map>

namespace troupe::simulation::cluster {

namespace {

void turn_on_balancing(plan& drawn, random_source& random) {
  auto replace_after_ms = 5'000 + static_cast<std::int64_t>(random.below(15'000));
  auto is_throttled = random.one_in(2);
  const auto usual_moves_max = config::node_options{}.balance_moves_max;
  auto moves_max = random.one_in(2) ? 1 : usual_moves_max;
  for (auto& node : drawn.nodes) {
    node.auto_balance = true;
    node.broker_replace_after_ms = replace_after_ms;
    node.balance_moves_max = moves_max;
    if (is_throttled)
      node.balance_bytes_per_second = 8 * limits::kib;
  }
}

/// For the balancer they rank above even counts.
void forget_racks(plan& drawn) {
  drawn.racks = false;
  for (auto& node : drawn.nodes)
    node.rack = config::node_options{}.rack;
}

void plan_a_spare(plan& drawn, random_source& random) {
  forget_racks(drawn);
  turn_on_balancing(drawn, random);
  drawn.nodes[static_cast<std::size_t>(add_spare(drawn, "broker"))].is_spare_controller = true;
}

/// With min.insync.replicas = 1, another fault can leave the lost node as the only eligible replica.
void plan_a_loss(plan& drawn, random_source& random) {
  plan_a_spare(drawn, random);
  for (auto& topic : drawn.topics)
    if (!drawn.is_calm && topic.replicas == 2 && topic.used_by == workload::plain) {
      topic.replicas = 3;
      topic.min_insync = 2;
    }
}

/// A drain needs no auto_balance.
void plan_a_drain(plan& drawn, random_source& random) {
  forget_racks(drawn);
  if (random.one_in(2))
    turn_on_balancing(drawn, random);
}

/// Two lost nodes must not hold all replicas of a partition.
void plan_a_recovery(plan& drawn, random_source&) {
  std::erase_if(drawn.topics, [](const topic_wish& one) { return one.replicas < 3; });
}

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

  /// A manual reassignment pins its partition, and the balancer does not move that for even counts.
  void unpin_partitions() {
    image().for_each_topic([this](const metadata::topic& topic) {
      for (std::int32_t i = 0; i < std::ssize(topic.partitions); ++i)
        if (topic.find_partition(partition_id{i})->pinned)
          operator_->unpin(topic.name, i);
    });
  }

  void undrain(int place) {
    operator_->set_drained(node(place).id(), false);
    unpin_partitions();
    auto refills = node(place).options().auto_balance;
    parts_.run_until("the undrain", reaction_max_ms(), [&]() -> std::string {
      return !operator_->is_done() ? " it was not accepted;" : refills ? imbalance() : "";
    });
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
    unpin_partitions();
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

  void end() override { undrain(victim_); }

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
    auto planned = recover_quorum(node(survivor));
    auto done = planned.transform([](const auto&) {});
    for (auto place : stopped)
      if (done && place != survivor)
        done = rejoin_quorum(node(place), planned->lineage);
    return done;
  }
};

/// A broker's disk fills up, and the operator drains it to make room.
class full_broker final : public node_change {
public:
  using node_change::node_change;

  fault_began begin() override {
    note(victim_, "its disk fills up, and it is drained");
    node(victim_).disk().set_capacity(node(victim_).disk().used_bytes());
    parts_.run_for(between(0, 10'000));
    operator_->set_drained(node(victim_).id(), true);
    return {{node(victim_).id()}};
  }

  std::string missing() override {
    auto copies = copies_on(node(victim_));
    if (!copies)
      return " its disk cannot be read;";
    return still_holds(victim_) + (copies->empty() ? "" : " it still has " + copies->begin()->second.file + ";");
  }

  void end() override {
    node(victim_).disk().set_capacity(UINT64_MAX);
    undrain(victim_);
  }

private:
  int victim_ = draw_victim(true);
};

/// All disks fill up together, and the operator deletes records to make room.
class full_cluster final : public lasting_fault {
public:
  using lasting_fault::lasting_fault;

  fault_began begin() override {
    parts_.world.report.note("fault: all disks fill up");
    fault_began limits{.affected = {}, .write_max_ms = 20'000, .stale_max_ms = std::nullopt};
    for (auto place : running(true)) {
      node(place).disk().set_capacity(node(place).disk().used_bytes() + parts_.random.below(20'000));
      limits.affected.push_back(node(place).id());
    }
    parts_.run_for(between(5'000, 15'000));
    for (const auto& where : parts_.world.known.live_places())
      delete_records(where);
    for (auto place : running(true))
      node(place).disk().set_capacity(UINT64_MAX);
    parts_.run_until("the brokers to serve again", settling_ms, [this] { return parts_.nodes.what_is_missing(); });
    return limits;
  }

private:
  static constexpr std::int64_t settling_ms = 90'000;

  void delete_records(const place& where) {
    auto& facts = parts_.world.known.facts(where);
    auto before = facts.acknowledged_end;
    facts.is_deleted_from = true;
    parts_.world.records.deleting(parts_.world.drawn.name, where, before, 0);
    parts_.runs.await_admin(parts_.at, "DeleteRecords on full disks in " + where.to_string(), [&](admin_client& admin) {
      return admin.delete_records(where.topic, {{partition_id{where.partition}, offset{before}}})
          .and_then([](const auto& all) { return all.at(0).to_result(); });
    });
  }
};

/// As large as a real one, since uploads keep changing the metadata.
void plan_reserve(plan& drawn, random_source&) { drawn.sizes.disk_reserve_bytes = 8 * limits::mib; }

void plan_deletions(plan& drawn, random_source& random) {
  plan_reserve(drawn, random);
  drawn.deletions = true;
}

} // namespace

std::vector<lasting_fault_kind> changing_node_faults() {
  // A cached partition could wait for the lost node. The disaster of the same name has those features.
  return {{"new-broker", 3, make_fault<new_broker>, plan_a_spare, {feature::balancing}},
          {"lost-broker", 4, make_fault<lost_broker>, plan_a_loss, {feature::balancing}},
          {"lost-voter", 3, make_fault<lost_voter>, plan_a_loss, {feature::balancing}},
          {"drain", 4, make_fault<drained_broker>, plan_a_drain},
          {"lost-majority",
           3,
           make_fault<lost_majority>,
           plan_a_recovery,
           {},
           {feature::caching, feature::tiering, feature::balancing},
           true},
          {"full-broker", 4, make_fault<full_broker>, plan_reserve, {}, {}, true},
          {"full-cluster", 3, make_fault<full_cluster>, plan_deletions, {}, {}, true}};
}

} // namespace troupe::simulation::cluster
