#include "cli/topology/own_types.hpp"

#include "actors/builtin/builtin_actors.hpp"
#include "actors/operations/actor_traits.hpp"
#include "cli/program.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/own_type.hpp"

namespace troupe::command {

namespace {

bool is_own_in_cluster(const config::actor_entry& entry, const topology::cluster_state& actual) {
  const auto& actor = entry.definition;
  for (const auto& name : {actor.name, entry.renamed_from})
    if (const auto stored = actual.actors.find(name);
        stored != actual.actors.end() && stored->second.type == actor.type && has_own_type(stored->second))
      return true;
  return (actor.nodes.empty() && program_types().types().contains(actor.type))
         || std::ranges::any_of(actual.workers, [&](const auto& one) { return is_own_type_of(actor, one.second); });
}

std::optional<handler_traits> traits_in_program(const metadata::actor_definition& actor) {
  const auto& types = program_types().types();
  const auto type = types.find(actor.type);
  if (type == types.end())
    return std::nullopt;
  return type->second.traits_for(actor.options);
}

std::optional<handler_traits> own_traits(const metadata::actor_definition& actor,
                                         const topology::cluster_state& actual) {
  const auto traits = traits_in_program(actor);
  return traits ? traits : operations::known_traits(actor, actual.programs);
}

} // namespace

config::mistakes prepare_declared_actors(config::topology& file, const config::topology_request& request) {
  const auto has_peers = std::ranges::any_of(file.nodes, [](const auto& node) { return !node.peer_listener.empty(); });
  const auto has_workers = std::ranges::any_of(file.nodes, &config::node_options::is_worker_only);
  // A node of a cluster starts even if its machine lacks the scripts' files.
  const auto checks_scripts =
      !request.selects_node && std::ranges::any_of(file.nodes, &config::node_options::allow_scripts);
  config::mistakes errors;
  for (auto& entry : file.actors) {
    const auto& actor = entry.definition;
    const auto has_other_programs =
        request.for_running_cluster || (request.selects_node && has_peers) || has_workers || !actor.nodes.empty();
    for (auto& mistake : prepare_builtin_actor(file, entry, program_types())) {
      if (!has_other_programs || !may_be_own_type(actor.type)
          || (checks_scripts && builtin_traits(actor)->runs_script)) {
        errors.push_back(std::move(mistake));
      } else if (!request.for_running_cluster) {
        mistake.hint +=
            "; if " + actor.type + " is a type of your own, set options." + metadata::own_type_option + " = true";
        file.warnings.push_back(std::move(mistake));
      }
    }
  }
  return errors;
}

config::mistakes deferred_mistakes(const config::topology& file, config::actor_entry entry) {
  const auto& name = entry.definition.name;
  if (file.builtin_actors.contains(name))
    return {};
  config::topology scratch;
  if (const auto lists = file.actor_lists.find(name); lists != file.actor_lists.end())
    scratch.actor_lists.insert(*lists);
  return prepare_builtin_actor(scratch, entry, program_types());
}

config::mistakes resolve_own_types(const config::topology& file, const topology::cluster_state& actual,
                                   topology::desired_state& desired) {
  const auto builtin_types = builtin_type_names();
  config::mistakes found;
  for (const auto& entry : file.actors) {
    auto& actor = desired.actors.at(entry.definition.name);
    if (!builtin_types.contains(actor.type))
      continue;
    if (!is_own_in_cluster(entry, actual)) {
      config::append(found, deferred_mistakes(file, entry));
      continue;
    }
    actor.options[metadata::own_type_option] = "true";
    desired.option_levels.erase(actor.name);
    if (file.builtin_actors.contains(actor.name)) // a program reads lists with commas
      for (const auto& [key, items] : file.actor_lists.at(actor.name))
        actor.options[key] = strings::join(items, ",");
  }
  return found;
}

std::optional<handler_traits> declared_traits(const config::topology& file, const metadata::actor_definition& actor) {
  if (file.builtin_actors.contains(actor.name) && !has_own_type(actor))
    return inspect_builtin_actor(actor);
  return traits_in_program(actor);
}

void resolve_traits(const config::topology& file, topology::cluster_state& actual, topology::desired_state& desired) {
  desired.traits.clear();
  for (const auto& entry : file.actors) {
    auto& actor = desired.actors.at(entry.definition.name);
    const auto is_builtin = file.builtin_actors.contains(actor.name) && !has_own_type(actor);
    const auto stored =
        actual.actors.find(actual.actors.contains(entry.renamed_from) ? entry.renamed_from : actor.name);
    if (is_builtin && stored != actual.actors.end())
      continue_builtin_actor(actor, stored->second);
    if (const auto traits = is_builtin ? inspect_builtin_actor(actor) : own_traits(actor, actual))
      desired.traits[actor.name] = *traits;
    if (stored == actual.actors.end())
      continue;
    const auto builtin = inspect_builtin_actor(stored->second);
    if (const auto traits = builtin ? builtin : own_traits(stored->second, actual))
      actual.traits[stored->first] = *traits;
  }
  for (const auto& [name, actor] : actual.actors) { // for their deletion, new partitions, and new actors beside them
    const auto builtin = builtin_traits(actor);
    if (const auto traits = builtin ? builtin : own_traits(actor, actual))
      actual.traits.try_emplace(name, *traits);
  }
}

} // namespace troupe::command
