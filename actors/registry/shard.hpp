// The shard of _schemas, and its host. The shard replays and appends; it never parses a schema.
//
// A request is first decided on the committed state, on any thread, and most end there. One that yields records queues
// as a change. The queued changes are decided again in order, each on the result of the one before, and appended as one
// write. Only one write is in flight, so a refused write leaves nothing behind that depends on it.
#pragma once

#include "actors/coordinator/shard_host.hpp"
#include "actors/registry/evaluator.hpp"
#include "actors/registry/gateway.hpp"

namespace troupe::registry {

/// To the router, and from there to the shard.
struct call_message {
  pending_ptr pending;
};

/// The highest id, kept outside the cluster's disks: see tier::id_mark.
struct mark_status {
  std::int32_t stored_id = 0;
  bool is_awaited = false;
  std::int64_t due_ms = INT64_MAX;
};
using mark_advancer = std::function<mark_status(std::int32_t committed_id)>;
/// `on_progress` runs in `shard`, as a posted_job.
using mark_opener =
    std::function<mark_advancer(const shard_context&, caf::actor_addr shard, std::function<void()> on_progress)>;

/// Fills in the topic and how to spawn its shard. `open_mark` is empty without an object store.
caf::actor spawn_registry_host(caf::actor_system& system, shard_host_settings host, evaluator rules,
                               std::shared_ptr<shard_metrics> metrics, mark_opener open_mark = {});

} // namespace troupe::registry

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::registry::call_message)
