#include "runtime/topology/builtin_plan.hpp"

#include "runtime/metadata/own_type.hpp"

#include <algorithm>

namespace troupe::topology {

worker::actor_graph graph_of(const std::map<std::string, metadata::actor_definition>& actors) {
  worker::actor_graph graph;
  for (const auto& [name, one] : actors)
    graph.add({.name = name, .inputs = one.inputs, .outputs = one.outputs, .tables = one.tables});
  return graph;
}

handler_traits traits_of(const actor_traits& known, const std::string& actor) {
  return find_traits(known, actor).value_or(handler_traits{});
}

std::optional<handler_traits> find_traits(const actor_traits& known, const std::string& actor) {
  const auto found = known.find(actor);
  if (found == known.end())
    return std::nullopt;
  return found->second;
}

bool is_script_text(std::string_view key) { return key == "options.script" || key.starts_with("options.modules."); }

bool may_be_overtaken(const metadata::actor_definition& actor, const handler_traits& traits,
                      const std::map<std::string, metadata::actor_definition>& actors) {
  auto awaited = actor.tables;
  const auto has_timeouts = traits.takes_timers && !traits.delays_records;
  if (actor.inputs.size() > 1 || has_timeouts)
    awaited.insert(awaited.end(), actor.inputs.begin(), actor.inputs.end());
  if (awaited.empty() || actor.inputs.empty())
    return false;
  const auto graph = graph_of(actors);
  const auto downstream = graph.downstream_of(actor.name);
  return std::ranges::any_of(graph.upstream_of(actor.name), [&](const auto* one) {
    const auto can_be_awaited = !actors.at(one->name).is_queue() && std::ranges::count(downstream, one) == 0;
    return can_be_awaited && std::ranges::find_first_of(one->outputs, awaited) != one->outputs.end();
  });
}

bool is_rolled_up(const metadata::actor_definition& actor,
                  const std::map<std::string, metadata::actor_definition>& actors) {
  const auto graph = graph_of(actors);
  return std::ranges::any_of(graph.downstream_of(actor.name), [&](const auto* one) {
    const auto& later = actors.at(one->name);
    return later.type == actor.type && later.options.contains("window") && !later.options.contains("time");
  });
}

std::vector<std::string> topics_in_cycle(const metadata::actor_definition& actor,
                                         const std::map<std::string, metadata::actor_definition>& actors) {
  const auto graph = graph_of(actors);
  std::set<std::string> reached{actor.outputs.begin(), actor.outputs.end()};
  for (const auto* one : graph.downstream_of(actor.name))
    reached.insert(one->outputs.begin(), one->outputs.end());
  auto topics = actor.inputs;
  topics.insert(topics.end(), actor.tables.begin(), actor.tables.end());
  std::erase_if(topics, [&](const auto& topic) { return !reached.contains(topic); });
  return topics;
}

std::vector<std::string> waiters_in_cycle(const metadata::actor_definition& actor,
                                          const std::map<std::string, metadata::actor_definition>& actors) {
  const auto graph = graph_of(actors);
  const auto upstream = graph.upstream_of(actor.name);
  std::vector<std::string> names;
  for (const auto* one : graph.downstream_of(actor.name))
    if (actors.at(one->name).wait_for_upstream && std::ranges::count(upstream, one) > 0)
      names.push_back(one->name);
  return names;
}

std::optional<problem> check_older_hosts(const metadata::actor_definition& actor, const desired_state& desired,
                                         const cluster_state& actual) {
  const auto levels = desired.option_levels.find(actor.name);
  if (levels == desired.option_levels.end())
    return std::nullopt;
  for (const auto& [id, host] : actual.workers) {
    if (host.types.contains(actor.type) && may_run_on(actor, host.name))
      for (const auto& [key, level] : levels->second)
        if (level > host.level)
          return problem{"actor", actor.name, "options." + key, "node " + host.name + " would ignore options." + key,
                         "upgrade it, or choose upgraded nodes with `nodes`"};
  }
  return std::nullopt;
}

} // namespace troupe::topology
