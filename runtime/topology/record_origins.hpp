// Where records come from and where they go, by the inputs and outputs of actors. Pure.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <set>

namespace troupe::topology {

/// These topics, the inputs of the actors that write them, and so on, each as "topic NAME". A source is "actor NAME".
std::set<std::string> origins_of(std::vector<std::string> topics,
                                 const std::map<std::string, metadata::actor_definition>& actors);

/// This actor, its outputs, the actors that read those, and so on. The names are only for a comparison with another
/// result. Two actors of one type without outputs may write to the same place, so they have a name in common.
std::set<std::string> destinations_of(const std::string& actor,
                                      const std::map<std::string, metadata::actor_definition>& actors);
/// Whether a destination is that common name.
bool is_type_of_sink(const std::string& destination);

} // namespace troupe::topology
