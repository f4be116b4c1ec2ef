#include "actors/operations/actor/repeats.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/actor_traits.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

namespace troupe::operations {

result<std::vector<repeat_receiver>> receivers_of(admin_client& admin, const std::string& name) {
  return admin_requests::list_actors(admin).transform([&](const admin_requests::actors_by_name& actors) {
    worker::actor_graph graph;
    for (const auto& [other, actor] : actors)
      graph.add({.name = other, .inputs = actor.inputs, .outputs = actor.outputs, .tables = actor.tables});
    std::vector<repeat_receiver> receivers;
    for (const auto* one : graph.downstream_of(name))
      receivers.push_back({one->name, actors.at(one->name).type});
    if (!graph.outputs_in_cycle(name).empty())
      receivers.push_back({name, actors.at(name).type});
    return receivers;
  });
}

result<bool> is_compacted_topic(admin_client& admin, const std::string& topic) {
  return admin.describe_configs({.name = topic}).transform([](const auto& configs) {
    return std::ranges::any_of(configs, [](const auto& one) {
      return one.name == "cleanup.policy" && one.value.value_or("").find("compact") != std::string::npos;
    });
  });
}

result<std::vector<std::string>> overwritten_by_replay(admin_client& admin, const std::string& name) {
  const auto listed = admin_requests::list_actors(admin);
  if (!listed)
    return std::unexpected{listed.error()};
  const auto& actors = *listed;
  std::set<std::string> found;
  std::set<std::string> reached{name};
  for (std::vector unvisited{name}; !unvisited.empty();) {
    const auto actor = actors.find(unvisited.back());
    unvisited.pop_back();
    if (actor == actors.end())
      continue;
    const auto traits = read_traits(admin, actor->second);
    if (writes_rows(traits))
      found.insert("actor '" + actor->first + '\'');
    if (!traits.is_stateless) // its outputs come from its state, which has the newer inputs too
      continue;
    for (const auto& output : actor->second.outputs) {
      const auto is_compacted = is_compacted_topic(admin, output);
      if (!is_compacted && admin_requests::is_unavailable(is_compacted.error()))
        return std::unexpected{is_compacted.error()};
      if (is_compacted.value_or(false))
        found.insert("topic '" + output + '\'');
      for (const auto& [other, reader] : actors)
        if (std::ranges::contains(reader.inputs, output) && reached.insert(other).second)
          unvisited.push_back(other);
    }
  }
  return std::vector(found.begin(), found.end());
}

} // namespace troupe::operations
