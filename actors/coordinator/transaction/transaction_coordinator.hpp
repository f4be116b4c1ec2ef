// The actor that coordinates the transactional ids of one partition of __transaction_state.
#pragma once

#include "actors/coordinator/shard_host.hpp"
#include "actors/coordinator/transaction/transaction_metrics.hpp"
#include "actors/interface/transaction_messages.hpp"
#include "runtime/coordinator/transaction/transaction_shard.hpp"

namespace troupe {

struct transaction_coordinator_settings {
  coordinator::transaction_settings limits;
  std::shared_ptr<transaction_metrics> metrics = std::make_shared<transaction_metrics>();
  transaction_router_actor router;
};

/// Completes `host` so that it runs transaction coordinators. Returns the address of these coordinators, which stays
/// valid across restarts.
transaction_actor host_transactions(caf::actor_system& system, shard_host_settings& host,
                                    transaction_coordinator_settings settings);

} // namespace troupe
