// Tells the built-in actors of a file from those whose type another program of the cluster has under the same name.
#pragma once

#include "config/topology.hpp"
#include "runtime/topology/state.hpp"

namespace troupe::command {

/// Prepares the built-in actors. Where another program may have the type, a mistake is only a warning, or is left to
/// resolve_own_types().
config::mistakes prepare_declared_actors(config::topology& file, const config::topology_request& request);

/// The mistakes that prepare_declared_actors() has let pass, for an actor that turns out to be a built-in one.
config::mistakes deferred_mistakes(const config::topology& file, config::actor_entry entry);

/// Marks the actors that have a program's own type, and returns the deferred mistakes of the others.
config::mistakes resolve_own_types(const config::topology& file, const topology::cluster_state& actual,
                                   topology::desired_state& desired);

/// As far as the file and this program show them.
std::optional<handler_traits> declared_traits(const config::topology& file, const metadata::actor_definition& actor);

/// After resolve_own_types(): fills in the traits of the declared actors and of those that they replace, and what a
/// built-in actor keeps from its stored definition.
void resolve_traits(const config::topology& file, topology::cluster_state& actual, topology::desired_state& desired);

} // namespace troupe::command
