// The actor types that every node has: copy, aggregate, http, file_source and file_sink.
#pragma once

#include "config/topology.hpp"

namespace troupe {

class application;

/// A type that the program has added under one of these names takes precedence.
void add_builtin_actors(application& to, const config::node_options& options);

/// What is wrong with the topics or options of an actor of a built-in type, as far as the file shows.
config::mistakes check_builtin_actor(const config::actor_entry& actor);

/// Checks each actor whose type `program` has not replaced, and writes its lists into its definition.
config::mistakes prepare_builtin_actors(config::topology& file, const application& program);

} // namespace troupe
