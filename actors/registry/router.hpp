// Carries a node's calls to the leader of _schemas, retries them through a failover, and passes those of all nodes to
// the shard on this one.
//
// The topic is created by the first change, so that a cluster link can bring it instead. Until then any broker answers
// for an empty registry, once the controller has confirmed that the topic does not exist.
#pragma once

#include "actors/interface/peer_messages.hpp"
#include "actors/registry/shard.hpp"

namespace troupe::registry {

struct router_settings {
  node_id self;
  peer_gate_actor gate; ///< null on a standalone node
  metadata_cache_actor cache;
  controller_actor controller;
  shard_directory_ptr directory;
  evaluator rules;
};

/// It takes call_message.
caf::actor spawn_registry_router(caf::actor_system& system, router_settings settings);

} // namespace troupe::registry
