#include "runtime/topology/declared_defaults.hpp"

#include "runtime/topology/actor_defaults.hpp"
#include "runtime/topology/builtin_plan.hpp"

#include <algorithm>
#include <format>

namespace troupe::topology {

namespace {

using definitions = std::map<std::string, metadata::actor_definition>;

/// Once the file is applied.
definitions all_actors(const desired_state& desired, const cluster_state& actual) {
  auto all = desired.actors;
  for (const auto& [name, actor] : actual.actors)
    if (!is_former_name(desired, name))
      all.emplace(name, actor);
  return all;
}

/// Null for a new actor.
const metadata::actor_definition* stored_definition(const desired_state& desired, const cluster_state& actual,
                                                    const std::string& name) {
  auto found = actual.actors.find(name);
  if (found == actual.actors.end() && desired.former_names.contains(name))
    found = actual.actors.find(desired.former_names.at(name));
  return found == actual.actors.end() ? nullptr : &found->second;
}

/// The options that a stored actor needs among the actors `after`, and does not need among the present ones.
std::vector<std::string_view> newly_needed_options(const metadata::actor_definition& stored,
                                                   const cluster_state& actual, const definitions& after) {
  const auto among = [&](const definitions& actors) {
    return with_defaults(stored,
                         {.traits = find_traits(actual.traits, stored.name), .level = actual.level, .actors = &actors});
  };
  const auto now = among(actual.actors);
  const auto then = among(after);
  std::vector<std::string_view> options;
  if (then.wait_for_upstream && !now.wait_for_upstream)
    options.emplace_back("wait_for_upstream = true");
  if (then.timestamps != now.timestamps && then.timestamps == metadata::actor_timestamps::input)
    options.emplace_back("timestamps = \"input\"");
  return options;
}

} // namespace

bool is_former_name(const desired_state& desired, const std::string& actor) {
  return std::ranges::any_of(desired.former_names, [&](const auto& one) { return one.second == actor; });
}

void add_defaults(desired_state& desired, const cluster_state& actual) {
  desired.stated_actors = desired.actors;
  const auto all = all_actors(desired, actual);
  for (auto& [name, actor] : desired.actors)
    actor = with_defaults(actor, {.traits = find_traits(desired.traits, name),
                                  .level = actual.level,
                                  .actors = &all,
                                  .stored = stored_definition(desired, actual, name)});
}

void mark_outdated_defaults(const desired_state& desired, const cluster_state& actual, plan& planned) {
  const auto after = all_actors(desired, actual);
  const auto graph = graph_of(after);
  std::map<std::string, std::vector<std::string_view>> needed;
  for (auto& [what, how] : planned.changes) {
    if (!std::holds_alternative<configure_actor>(how))
      continue;
    std::set<std::string> connected;
    for (const auto& others : {graph.upstream_of(what.name), graph.downstream_of(what.name)})
      for (const auto* one : others)
        connected.insert(one->name);
    for (const auto& name : connected) {
      if (desired.actors.contains(name) || desired.dropped_actors.contains(name))
        continue;
      if (!needed.contains(name))
        needed[name] = newly_needed_options(actual.actors.at(name), actual, after);
      for (const auto option : needed.at(name))
        what.discard(std::format(
            "the results may be wrong until actor {} has {}; first set that in its file, and apply it", name, option));
    }
  }
}

} // namespace troupe::topology
