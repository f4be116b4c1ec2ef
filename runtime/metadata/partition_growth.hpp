// The guard on adding partitions to a topic, which the command line, the console, `apply` and the brokers share.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <algorithm>

namespace troupe::metadata {

/// Whether more partitions would separate keys from the actor's state. `exists` takes the name of a topic.
bool has_state_by_partition(const actor_definition& actor, const std::string& topic, const auto& exists) {
  return !actor.is_queue() && actor.placement != actor_placement::singleton
         && std::ranges::count(actor.inputs, topic) > 0 && exists(changelog_topic(actor.name));
}

inline std::string growth_warning(const std::string& actor, const std::string& topic, std::int32_t partitions) {
  return "Actor " + actor + " has state by the partitions of " + topic
         + ". If that state may belong to keys, the actor stops until it is rescaled: `troupe actor rescale " + actor
         + " --partitions " + std::to_string(partitions) + "` does both.";
}

} // namespace troupe::metadata
