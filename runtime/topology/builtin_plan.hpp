// What a plan says about an actor because of its traits, and about chains of actors.
#pragma once

#include "runtime/topology/plan.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

namespace troupe::topology {

worker::actor_graph graph_of(const std::map<std::string, metadata::actor_definition>& actors);

/// Those of a type without any if they are unknown.
handler_traits traits_of(const actor_traits& known, const std::string& actor);

/// Empty if they are unknown.
std::optional<handler_traits> find_traits(const actor_traits& known, const std::string& actor);

/// Whether the key of a definition is that of a script, or of one of its modules.
bool is_script_text(std::string_view key);

/// Whether another actor writes one of its tables, or an input whose records a second input or a timeout could
/// overtake. Queues, and actors that its own outputs reach, do not count, because it cannot wait for them.
bool may_be_overtaken(const metadata::actor_definition& actor, const handler_traits& traits,
                      const std::map<std::string, metadata::actor_definition>& actors);
/// Whether the outputs of this `aggregate` can reach another one that chooses its windows by their timestamps.
bool is_rolled_up(const metadata::actor_definition& actor,
                  const std::map<std::string, metadata::actor_definition>& actors);
/// Its inputs and tables that its own outputs can reach.
std::vector<std::string> topics_in_cycle(const metadata::actor_definition& actor,
                                         const std::map<std::string, metadata::actor_definition>& actors);
/// The other actors with wait_for_upstream that are on a cycle with it.
std::vector<std::string> waiters_in_cycle(const metadata::actor_definition& actor,
                                          const std::map<std::string, metadata::actor_definition>& actors);

/// A node of an earlier release would ignore newer options, and copy a field that is to be dropped.
std::optional<problem> check_older_hosts(const metadata::actor_definition& actor, const desired_state& desired,
                                         const cluster_state& actual);

} // namespace troupe::topology
