#include "tests/simulation/cluster/healing/lasting_fault.hpp"

#include "tests/simulation/cluster/stored.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

namespace {

std::vector<lasting_fault_kind> all_fault_kinds() {
  std::vector<lasting_fault_kind> all;
  for (auto family : {sick_node_faults, changing_node_faults, damaged_data_faults})
    std::ranges::copy(family(), std::back_inserter(all));
  return all;
}

/// How long one copy of these partitions takes at the balancer's rate.
std::int64_t throttled_copy_ms(const world_parts& world, const std::set<topic_partition>& names) {
  stored_copies all;
  for (const auto& node : world.nodes)
    all.merge(copies_on(*node).value_or(stored_copies{}));
  std::int64_t size_bytes = 0;
  for (const auto& [where, copy] : all)
    size_bytes += names.contains(where.first) ? std::ssize(copy.bytes) : 0;
  auto rate = world.drawn.nodes.front().balance_bytes_per_second;
  return rate > 0 ? 1'000 * size_bytes / rate : 0;
}

} // namespace

std::vector<std::string> lasting_fault_names() {
  std::vector<std::string> names;
  for (const auto& kind : all_fault_kinds())
    names.emplace_back(kind.name);
  return names;
}

lasting_fault_kind fault_kind(const std::string& name) {
  auto all = all_fault_kinds();
  return *std::ranges::find(all, name, &lasting_fault_kind::name);
}

bool is_sickness(const std::string& fault) {
  return std::ranges::count(sick_node_faults(), fault, &lasting_fault_kind::name) > 0;
}

std::vector<lasting_fault_kind> draw_lasting_faults(std::uint64_t seed, const std::string& fault, bool only_one,
                                                    const feature_set& wanted, random_source& random) {
  auto all = all_fault_kinds();
  std::erase_if(all, [&](const auto& kind) { return kind.excludes.meets(wanted); });
  std::vector chosen{fault.empty() ? all[(seed - 1) % all.size()] : fault_kind(fault)};
  auto sicknesses = sick_node_faults();
  const auto& second = sicknesses[random.below(sicknesses.size())];
  const std::set<std::string_view> names{chosen[0].name, second.name};
  // A job that waits for its disk cannot be paused.
  auto conflicts = names.contains("starved-cpu") && (names.contains("slow-disk") || names.contains("hung-disk"));
  if (random.one_in(4) && !only_one && !chosen[0].stands_alone && names.size() == 2 && !conflicts)
    chosen.push_back(second);
  return chosen;
}

void plan_lasting_faults(plan& drawn, bool alone, random_source& random) {
  if (drawn.lasting_faults.empty())
    return;
  drawn.is_calm = alone || fault_kind(drawn.lasting_faults[0]).stands_alone || !random.one_in(3);
  drawn.producers = std::min(drawn.producers, 2);
  drawn.think_max_ms = 400;
  for (auto& node : drawn.nodes)
    node.replica_lag_time_max_ms = config::node_options{}.replica_lag_time_max_ms;
  for (const auto& name : drawn.lasting_faults)
    if (auto kind = fault_kind(name); kind.prepare)
      kind.prepare(drawn, random);
}

void healing_parts::run_until(const std::string& goal, std::int64_t limit_ms,
                              const std::function<std::string()>& missing) const {
  constexpr std::int64_t step_ms = 100;
  auto begin_ms = world.clock.ms();
  std::set<topic_partition> moved;
  const auto unthrottled_ms = limit_ms;
  std::size_t counted_moves = 0;
  for (auto what = missing(); !what.empty() && !world.report.failed(); what = missing()) {
    nodes.newest()->for_each_topic([&](const metadata::topic& topic) {
      for (partition_id id{0}; const auto* state = topic.find_partition(id); ++id)
        if (state->is_reassigned())
          moved.insert({topic.id, id});
    });
    if (world.clock.ms() - begin_ms > limit_ms && std::exchange(counted_moves, moved.size()) < moved.size())
      limit_ms = unthrottled_ms + throttled_copy_ms(world, moved);
    if (world.clock.ms() - begin_ms > limit_ms)
      return world.report.fail(outcome::liveness,
                               "waited more than " + std::to_string(limit_ms) + " ms for " + goal + ":" + what);
    run_for(step_ms);
  }
  world.report.note("waited " + std::to_string(world.clock.ms() - begin_ms) + " ms for " + goal);
}

void healing_parts::run_for(std::int64_t ms) const {
  for (auto end_ms = world.clock.ms() + ms; world.clock.ms() < end_ms && !world.report.failed();)
    turn();
}

std::int64_t lasting_fault::between(std::int64_t least, std::int64_t most) const {
  return least + static_cast<std::int64_t>(parts_.random.below(static_cast<std::uint64_t>(most - least) + 1));
}

std::vector<int> lasting_fault::running(bool only_brokers) const {
  std::vector<int> places;
  for (const auto& one : parts_.world.nodes)
    if (one->is_up() && (one->is_broker() || !only_brokers))
      places.push_back(one->number());
  return places;
}

int lasting_fault::active_controller() const {
  return (*std::ranges::find(parts_.world.nodes, parts_.quorum.leader, &member::id))->number();
}

int lasting_fault::draw_victim(bool only_brokers) const {
  auto places = running(only_brokers);
  if (parts_.random.one_in(3) && std::ranges::count(places, active_controller()) > 0)
    return active_controller();
  return places[parts_.random.below(places.size())];
}

int lasting_fault::draw_voter() const {
  auto place = draw_victim(false);
  while (!node(place).options().is_controller())
    place = draw_victim(false);
  return place;
}

void lasting_fault::note(int place, const std::string& what) const {
  parts_.world.report.note("fault: node " + std::to_string(node(place).id().value())
                           + (place == active_controller() ? ", the active controller: " : ": ") + what);
}

std::string lasting_fault::still_leads(int place) const {
  std::string text;
  image().for_each_topic([&](const metadata::topic& topic) {
    for (std::size_t i = 0; i < topic.partitions.size(); ++i)
      if (topic.partitions[i].leader == node(place).id())
        text += " node " + std::to_string(node(place).id().value()) + " leads " + topic.name + "-" + std::to_string(i)
                + ";";
  });
  return text;
}

} // namespace troupe::simulation::cluster
