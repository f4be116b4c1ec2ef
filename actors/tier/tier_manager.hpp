// Sends the commits of a broker's partitions to the controller, and runs its tier::cluster_keeper.
#pragma once

#include "actors/interface/broker_lease.hpp"
#include "actors/tier/tier_service.hpp"

namespace troupe {

struct tier_manager_settings {
  std::shared_ptr<tier_resources> resources; ///< null: the node has no object store
  node_id self;
  const clock_port* clock = nullptr;
  controller_actor controller;
  metadata_cache_actor cache;
  std::shared_ptr<const broker_lease> lease; ///< null: the node has no peers
  metadata::metadata_version plays_from{};   ///< older images lack this broker's registration
};

/// The actor implements tier_commit_sink.
caf::actor spawn_tier_manager(caf::actor_system& system, tier_manager_settings settings);

} // namespace troupe
