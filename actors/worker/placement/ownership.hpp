// The consumer group in which the nodes that can run an actor divide its instances.
#pragma once

#include "actors/worker/any_thread/placed_settings.hpp"

#include <troupe/group_options.hpp>

namespace troupe::worker {

constexpr std::string_view node_member_prefix = "troupe-node-";

/// A node's group.instance.id.
inline std::string member_name_of(node_id node) {
  return std::string{node_member_prefix} + std::to_string(node.value());
}

inline std::int32_t instance_of(const client::named_partition& input, metadata::actor_placement placement) {
  return placement == metadata::actor_placement::singleton ? 0 : input.partition.value();
}

inline std::string ownership_group(const metadata::actor_definition& actor) {
  return actor.is_queue() ? instances_group(actor.name) : actor.name;
}

client::group_options ownership_options(const placed_settings& actor);

} // namespace troupe::worker
