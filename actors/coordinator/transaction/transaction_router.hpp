// Carries markers from coordinators to partition leaders, and verifications the other way, within this broker or to the
// router of another one. It never retries: the senders do.
#pragma once

#include "actors/interface/broker_view.hpp"
#include "actors/interface/peer_messages.hpp"
#include "runtime/base/clock.hpp"

namespace troupe {

struct transaction_router_settings {
  node_id self;
  view_source partitions;
  transaction_actor coordinators;
  peer_gate_actor gate; ///< null: the node has no peers
  const clock_port* clock = nullptr;
};

/// The actor implements transaction_router_actor.
caf::actor spawn_transaction_router(caf::actor_system& system, transaction_router_settings settings);

} // namespace troupe
