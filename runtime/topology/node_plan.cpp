#include "runtime/topology/node_plan.hpp"

#include "runtime/metadata/configs/broker_config.hpp"
#include "runtime/metadata/controller/spreading.hpp"
#include "runtime/topology/discards.hpp"

#include <algorithm>
#include <span>

namespace troupe::topology {

namespace {

bool is_wanted_broker(const desired_state& desired, std::int32_t id) {
  auto node = desired.nodes.find(id);
  return !desired.has_all_nodes || (node != desired.nodes.end() && node->second.is_broker);
}

using replica_counts = std::map<std::int32_t, std::int64_t>;

replica_counts count_replicas(const std::vector<partition_move>& partitions, broker_ids partition_move::*side) {
  replica_counts counts;
  for (auto& one : partitions)
    for (auto id : one.*side)
      ++counts[id];
  return counts;
}

class placement_planner {
public:
  placement_planner(const desired_state& desired, const cluster_state& actual, plan& into)
      : desired_(desired), actual_(actual), plan_(into) {
    for (auto& [id, broker] : actual.brokers) {
      if (!is_wanted_broker(desired, id) || broker.is_drained)
        continue;
      if (broker.is_live)
        targets_.push_back({node_id{id}, broker.rack, broker.is_cordoned});
      else
        offline_.push_back(id);
    }
  }

  void add_topic(const std::string& name, const topic_state& topic) {
    auto declared = desired_.topics.find(name);
    auto factor = static_cast<std::size_t>(declared == desired_.topics.end() ? 0 : declared->second.replication_factor);
    std::int32_t number = 0;
    for (auto& partition : topic.partitions)
      partitions_.push_back({name, number++, partition.replicas, partition.replicas});
    auto own = std::span{partitions_}.last(topic.partitions.size());
    auto other = std::find_if(own.begin(), own.end(), [&](auto& one) { return one.from.size() != factor; });
    if (factor == 0 || other == own.end() || awaits_new_brokers(factor))
      return;
    details_.push_back(
        transition("replication factor of " + name, std::to_string(other->from.size()), std::to_string(factor)));
    if (auto done = spread(own, factor); !done)
      plan_.problems.push_back({"topic", name, "replication_factor",
                                "cannot change the replication factor of topic '" + name + "'", done.error().detail});
  }

  /// Only for a broker to drain, or one with less than half its share: a slightly uneven cluster is no difference.
  void balance() {
    auto before = count_replicas(partitions_, &partition_move::to);
    auto drains = std::ranges::any_of(before, [&](auto& entry) { return !is_wanted_broker(desired_, entry.first); });
    auto balanced = partitions_;
    if (auto done = spread(balanced, 0); !done) {
      if (drains)
        plan_.problems.push_back({"", "", "", "cannot drain the brokers that are not declared", done.error().detail});
      return;
    }
    auto fills = [&](auto& entry) {
      return desired_.nodes.contains(entry.first) && 2 * before[entry.first] < entry.second;
    };
    if (!actual_.auto_balance && (drains || std::ranges::any_of(count_replicas(balanced, &partition_move::to), fills)))
      partitions_ = std::move(balanced);
  }

  /// The balancer would refill a broker that is merely emptied.
  void drain_undeclared() {
    auto replicas = count_replicas(partitions_, &partition_move::to);
    for (auto& [id, broker] : actual_.brokers) {
      if (is_wanted_broker(desired_, id) || (replicas[id] == 0 && (broker.is_drained || !broker.is_live)))
        continue;
      change what{change_action::reassign,
                  "partitions",
                  "",
                  {transition("drain broker " + std::to_string(id), std::to_string(replicas[id]), "0 replicas")}};
      for (auto& one : partitions_)
        if (std::ranges::count(one.to, id) > 0)
          what.bytes_to_move +=
              actual_.topics.at(one.topic).partitions[static_cast<std::size_t>(one.partition)].size_bytes;
      plan_.changes.push_back({std::move(what), drain_broker{id}});
    }
  }

  void finish() {
    describe_brokers();
    change what{change_action::reassign, "partitions", "", std::move(details_)};
    move_partitions how;
    std::size_t started = 0;
    for (auto& one : partitions_) {
      auto& state = actual_.topics.at(one.topic).partitions[static_cast<std::size_t>(one.partition)];
      for (auto id : one.to)
        what.bytes_to_move += std::ranges::count(one.from, id) == 0 ? state.size_bytes : 0;
      started += state.is_moving ? 1 : 0;
      if (state.is_moving || one.from != one.to)
        how.moves.push_back(one);
    }
    what.details.push_back("partitions: " + std::to_string(how.moves.size())
                           + (started > 0 ? ", " + std::to_string(started) + " already in progress" : ""));
    if (!how.moves.empty())
      plan_.changes.push_back({std::move(what), std::move(how)});
  }

private:
  /// The plan then lists their starts, and leaves the change to the next plan.
  bool awaits_new_brokers(std::size_t factor) const {
    const auto is_new = [&](const auto& node) {
      return node.second.is_broker && !actual_.brokers.contains(node.first);
    };
    return factor > targets_.size()
           && factor <= targets_.size() + static_cast<std::size_t>(std::ranges::count_if(desired_.nodes, is_new));
  }

  result<void> spread(std::span<partition_move> partitions, std::size_t factor) const {
    std::vector<metadata::spread_partition> input;
    std::map<std::string_view, std::size_t> numbers;
    for (auto& one : partitions) {
      auto& entry = input.emplace_back();
      entry.topic = numbers.emplace(one.topic, numbers.size()).first->second;
      for (auto id : one.to) {
        // A broker that is only restarting must not lose its replicas.
        if (std::ranges::count(offline_, id) > 0)
          return fail(errc::invalid_request,
                      "broker " + std::to_string(id)
                          + " has replicas but is offline; start it, or remove it from the file");
        entry.replicas.emplace_back(id);
      }
    }
    auto placed = metadata::spread(targets_, input, factor);
    if (!placed)
      return fail(std::move(placed));
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      partitions[i].to.clear();
      for (auto node : (*placed)[i])
        partitions[i].to.push_back(node.value());
    }
    return {};
  }

  void describe_brokers() {
    auto before = count_replicas(partitions_, &partition_move::from);
    auto after = count_replicas(partitions_, &partition_move::to);
    for (auto& [id, broker] : actual_.brokers) {
      std::string verb = !is_wanted_broker(desired_, id) ? "drain " : after[id] > before[id] ? "fill " : "";
      if (before[id] != after[id])
        details_.push_back(transition(verb + "broker " + std::to_string(id), std::to_string(before[id]),
                                      std::to_string(after[id]) + " replicas"));
    }
  }

  const desired_state& desired_;
  const cluster_state& actual_;
  plan& plan_;
  std::vector<metadata::spread_broker> targets_;
  broker_ids offline_;
  std::vector<partition_move> partitions_;
  std::vector<std::string> details_;
};

bool is_running(const desired_node& node, std::int32_t id, const cluster_state& actual) {
  if (!node.is_broker)
    return node.is_controller ? actual.caught_up.contains(id) : actual.workers.contains(id);
  auto broker = actual.brokers.find(id);
  return broker != actual.brokers.end() && broker->second.is_live;
}

/// Voters are added first, and none is removed while a declared controller is down.
void plan_quorum(const desired_state& desired, const cluster_state& actual, plan& into) {
  auto add = [&](std::int32_t id, bool votes) {
    auto* detail = votes ? "add to the controller quorum" : "remove from the controller quorum";
    into.changes.push_back({{change_action::update, "node", std::to_string(id), {detail}}, set_voter{id, votes}});
  };
  auto surplus = actual.voters;
  for (auto& [id, node] : desired.nodes) {
    if (node.is_controller || node.joins)
      surplus.erase(id);
    if (node.is_controller && !is_running(node, id, actual))
      surplus.clear();
    else if (node.is_controller && !actual.voters.contains(id))
      add(id, true);
  }
  for (auto is_live : {false, true}) // the live ones keep the majority meanwhile
    for (auto id : surplus)
      if (actual.caught_up.contains(id) == is_live)
        add(id, false);
  for (auto& [id, broker] : actual.brokers)
    if (!broker.is_live && !is_wanted_broker(desired, id) && (surplus.contains(id) || !actual.voters.contains(id)))
      into.changes.push_back({{change_action::update, "node", std::to_string(id), {"unregister the stopped broker"}},
                              unregister_broker{id}});
}

} // namespace

void plan_placement(const desired_state& desired, const cluster_state& actual, const std::set<std::string>& skipped,
                    plan& into) {
  placement_planner planner{desired, actual, into};
  for (auto& [name, topic] : actual.topics)
    if (!skipped.contains(name))
      planner.add_topic(name, topic);
  planner.balance();
  planner.finish();
  if (actual.auto_balance)
    planner.drain_undeclared();
}

void plan_membership(const desired_state& desired, const cluster_state& actual, plan& into) {
  if (desired.has_all_nodes)
    plan_quorum(desired, actual, into);
  for (auto& [id, node] : desired.nodes) {
    if (!is_running(node, id, actual)) {
      change start{change_action::start, "node", node.name, {"it is not running; start it and apply again"}};
      if (actual.brokers.size() == 1 && actual.workers.size() == 1 && actual.voters.size() <= 1)
        start.details.emplace_back(
            "if the running node was started alone, it accepts no peers until it is restarted from this file");
      into.changes.push_back({std::move(start), manual_step{}});
    } else if (node.is_broker) {
      change restart{change_action::restart, "node", node.name};
      for (auto& [key, value] : actual.brokers.at(id).settings)
        if (auto wanted = node.settings.find(key); wanted != node.settings.end() && wanted->second != value) {
          restart.details.push_back(transition(key, value, wanted->second));
          if (auto* option = metadata::find_broker_option(key); option && option->topic)
            restart.discards_data |=
                discards_of(config_transition{option->topic->name, value, wanted->second}).has_value();
        }
      if (!restart.details.empty())
        into.changes.push_back({std::move(restart), manual_step{}});
    }
  }
}

} // namespace troupe::topology
