// What the members of all kinds of groups derive from their options.
#pragma once

#include "actors/interface/broker_view.hpp"

#include <troupe/cluster_access.hpp>

namespace troupe::client {

inline std::uint64_t member_seed(const cluster_access& cluster, caf::actor_id member) {
  return cluster.seed ? random_source{*cluster.seed}.next() + member : system_seed();
}

template <class Options>
topic_scope scope_of(const Options& member) {
  return member.topic_pattern.empty() ? topic_scope::of(member.topics) : topic_scope{};
}

} // namespace troupe::client
