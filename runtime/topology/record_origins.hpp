// The topics from which the records of other topics have come. Pure.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <set>

namespace troupe::topology {

/// These topics, the inputs of the actors that write them, and so on.
std::set<std::string> origins_of(std::vector<std::string> topics,
                                 const std::map<std::string, metadata::actor_definition>& actors);

} // namespace troupe::topology
