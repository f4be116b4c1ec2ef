// The actor types that every program has. Only a node with allow_scripts has the type lua.
#pragma once

#include "config/topology.hpp"

#include <set>

namespace troupe {

class application;

/// A type that the program has added under one of these names takes precedence.
void add_builtin_actors(application& to, const config::node_options& options);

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
