// The shard of _schemas, and its host. The shard replays and appends; it never parses a schema.
//
// A request is first decided on the committed state, on any thread, and most end there. One that yields records queues
// as a change. The queued changes are decided again in order, each on the result of the one before, and appended as one
// write. Only one write is in flight, so a refused write leaves nothing behind that depends on it.
#pragma once

#include "actors/coordinator/shard_host.hpp"
#include "actors/registry/evaluator.hpp"
#include "actors/registry/gateway.hpp"

namespace troupe {
struct tier_resources;
}

namespace troupe::registry {

/// To the router, and from there to the shard.
struct call_message {
  pending_ptr pending;
};

/// Fills in the topic and how to spawn its shard. `store` is null without an object store.
caf::actor spawn_registry_host(caf::actor_system& system, shard_host_settings host, evaluator rules,
                               std::shared_ptr<shard_metrics> metrics, std::shared_ptr<tier_resources> store = nullptr);

} // namespace troupe::registry

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::call_message)
