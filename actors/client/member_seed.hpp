// The seed of a group member's id.
#pragma once

#include <troupe/cluster_access.hpp>

namespace troupe::client {

inline std::uint64_t member_seed(const cluster_access& cluster, caf::actor_id member) {
  return cluster.seed ? random_source{*cluster.seed}.next() + member : system_seed();
}

} // namespace troupe::client
