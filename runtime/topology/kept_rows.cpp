#include "runtime/topology/kept_rows.hpp"

#include "runtime/topology/builtin_plan.hpp"

namespace troupe::topology {

std::map<std::string, std::string> row_keepers(const std::map<std::string, metadata::actor_definition>& actors,
                                               const actor_traits& traits, const std::set<std::string>& compacted) {
  std::map<std::string, std::string> keepers;
  std::map<std::string, std::vector<std::string>> sources; // by output, the inputs that are passed on to it
  for (const auto& [name, actor] : actors)
    if (passes_records_on(traits_of(traits, name)))
      for (const auto& output : actor.outputs)
        sources[output].append_range(actor.inputs);
  const auto add = [&](std::vector<std::string> unvisited, const std::string& keeper) {
    while (!unvisited.empty()) {
      const auto topic = std::move(unvisited.back());
      unvisited.pop_back();
      if (keepers.emplace(topic, keeper).second)
        unvisited.append_range(sources[topic]);
    }
  };
  for (const auto& [name, actor] : actors) {
    add(actor.tables, name);
    if (writes_rows(traits_of(traits, name)))
      add(actor.inputs, name);
  }
  add({compacted.begin(), compacted.end()}, "");
  return keepers;
}

} // namespace troupe::topology
