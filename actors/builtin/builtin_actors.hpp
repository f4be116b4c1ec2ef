// The actor types that every program has. Only a node with allow_scripts has the type lua.
#pragma once

#include "config/topology.hpp"

#include <troupe/handler_traits.hpp>

#include <memory>
#include <set>

namespace troupe {

class application;
namespace builtin::lua {
struct trial_settings;
}

/// A type that the program has added under one of these names takes precedence.
void add_builtin_actors(application& to, const config::node_options& options);
/// For `troupe try`: the self-contained types, whatever the node allows.
void add_trial_actors(application& to, const config::node_options& options,
                      const std::shared_ptr<const builtin::lua::trial_settings>& scripts);

/// Nothing unless the actor has a built-in type. A definition does not show that a program has replaced its type until
/// it has metadata::own_type_option.
std::optional<handler_traits> builtin_traits(const metadata::actor_definition& actor);
/// The same, but it also loads a script to see which functions that has. For plans; too slow for a node.
std::optional<handler_traits> inspect_builtin_actor(const metadata::actor_definition& actor);
/// Adds what a declared actor of a built-in type keeps from the stored definition that it replaces.
void continue_builtin_actor(metadata::actor_definition& actor, const metadata::actor_definition& stored);

std::set<std::string> builtin_type_names();
/// Whether some release left the name of this built-in type free. An actor that does not fit it may then be meant for
/// another program.
bool may_be_own_type(const std::string& type);

/// What is wrong with the topics or options of an actor of a built-in type, as far as the file shows.
config::mistakes check_builtin_actor(const config::actor_entry& actor);

/// Checks each actor whose type `program` has not replaced, and writes its lists into its definition.
config::mistakes prepare_builtin_actors(config::topology& file, const application& program);
/// The same for one actor of the file. If it finds a mistake, the definition stays as it was written.
config::mistakes prepare_builtin_actor(config::topology& file, config::actor_entry& entry, const application& program);

} // namespace troupe
