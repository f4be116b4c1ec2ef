#include "runtime/topology/declared_defaults.hpp"

#include "runtime/metadata/configs/config_value.hpp"
#include "runtime/topology/actor_defaults.hpp"
#include "runtime/topology/builtin_plan.hpp"
#include "runtime/topology/kept_rows.hpp"

#include <algorithm>
#include <format>

namespace troupe::topology {

namespace {

/// All actors of a cluster, with what their defaults depend on.
class actor_set {
public:
  /// As they are now.
  explicit actor_set(const cluster_state& actual)
      : actors_(actual.actors), traits_(actual.traits), keepers_(row_keepers(actors_, traits_)), level_(actual.level) {}

  /// Once the file is applied.
  actor_set(const cluster_state& actual, const desired_state& desired)
      : actors_(desired.actors), traits_(desired.traits), level_(actual.level) {
    for (const auto& [name, actor] : actual.actors)
      if (!is_former_name(desired, name) && actors_.emplace(name, actor).second && actual.traits.contains(name))
        traits_.emplace(name, actual.traits.at(name));
    std::set<std::string> compacted;
    for (const auto& [name, topic] : desired.topics)
      if (metadata::value_or_empty(topic.configs, "cleanup.policy").contains("compact"))
        compacted.insert(name);
    keepers_ = row_keepers(actors_, traits_, compacted);
  }

  worker::actor_graph graph() const { return graph_of(actors_); }

  metadata::actor_definition completed(const metadata::actor_definition& actor) const {
    const auto feeds_rows = std::ranges::any_of(actor.outputs, [&](const auto& one) { return keepers_.contains(one); });
    return with_defaults(
        actor,
        {.traits = find_traits(traits_, actor.name), .level = level_, .actors = &actors_, .feeds_rows = feeds_rows});
  }

private:
  std::map<std::string, metadata::actor_definition> actors_;
  actor_traits traits_;
  std::map<std::string, std::string> keepers_;
  metadata::metadata_level level_;
};

/// The options that an actor has among its defaults `then`, and not `now`.
std::vector<std::string_view> new_defaults(const metadata::actor_definition& now,
                                           const metadata::actor_definition& then) {
  std::vector<std::string_view> options;
  if (then.wait_for_upstream && !now.wait_for_upstream)
    options.emplace_back("wait_for_upstream = true");
  if (then.timestamps != now.timestamps && then.timestamps == metadata::actor_timestamps::input)
    options.emplace_back("timestamps = \"input\"");
  if (then.options.contains("tombstones") && !now.options.contains("tombstones"))
    options.emplace_back("options.tombstones = \"keep\"");
  return options;
}

} // namespace

bool is_former_name(const desired_state& desired, const std::string& actor) {
  return std::ranges::any_of(desired.former_names, [&](const auto& one) { return one.second == actor; });
}

void add_defaults(desired_state& desired, const cluster_state& actual) {
  desired.stated_actors = desired.actors;
  const actor_set all{actual, desired};
  for (auto& [name, actor] : desired.actors) {
    actor = all.completed(actor);
    // While its program is down, it is unknown whether the type has timers.
    if (const auto stored = actual.actors.find(name); stored != actual.actors.end() && !desired.traits.contains(name)
                                                      && stored->second.type == actor.type
                                                      && stored->second.wait_for_upstream)
      actor.wait_for_upstream.default_to(true);
  }
}

void mark_outdated_defaults(const desired_state& desired, const cluster_state& actual, plan& planned) {
  const actor_set before{actual};
  const actor_set after{actual, desired};
  const auto graph = after.graph();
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
      if (const auto& stored = actual.actors.at(name); !needed.contains(name))
        needed[name] = new_defaults(before.completed(stored), after.completed(stored));
      for (const auto option : needed.at(name))
        what.discard(std::format(
            "the results may be wrong until actor {} has {}; first set that in its file, and apply it", name, option));
    }
  }
}

} // namespace troupe::topology
