#include "tests/simulation/cluster/healing/lasting_fault.hpp"

#include <algorithm>

namespace troupe::simulation::cluster {

namespace {

std::vector<lasting_fault_kind> all_fault_kinds() {
  std::vector<lasting_fault_kind> all;
  for (auto family : {sick_node_faults, changing_node_faults, damaged_data_faults})
    std::ranges::copy(family(), std::back_inserter(all));
  return all;
}

lasting_fault_kind fault_kind(const std::string& name) {
  auto all = all_fault_kinds();
  return *std::ranges::find(all, name, &lasting_fault_kind::name);
}

} // namespace

std::vector<std::string> lasting_fault_names() {
  std::vector<std::string> names;
  for (const auto& kind : all_fault_kinds())
    names.emplace_back(kind.name);
  return names;
}

plan draw_healing_plan(std::uint64_t seed, std::int64_t fault_time_ms, const std::string& fault) {
  auto names = lasting_fault_names();
  auto kind = fault_kind(fault.empty() ? names[(seed - 1) % names.size()] : fault);
  random_source random{seed ^ 0x4ea1};
  auto brokers = kind.brokers_min + (random.one_in(3) ? 1 : 0);
  auto drawn = draw_calm_plan(seed, fault_time_ms, brokers, random.one_in(4));
  drawn.lasting_fault = kind.name;
  if (kind.prepare)
    kind.prepare(drawn, random);
  return drawn;
}

lasting_fault_ptr make_lasting_fault(const healing_parts& parts) {
  return fault_kind(parts.world.drawn.lasting_fault).make(parts);
}

void healing_parts::run_until(const std::string& goal, std::int64_t limit_ms,
                              const std::function<std::string()>& missing) const {
  constexpr std::int64_t step_ms = 100;
  auto begin_ms = world.clock.ms();
  for (auto what = missing(); !what.empty() && !world.report.failed(); what = missing()) {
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
