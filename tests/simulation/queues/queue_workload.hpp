// The plan and the clients of a run with a share group.
#pragma once

#include "tests/simulation/cluster/client.hpp"
#include "tests/simulation/queues/queue_checker.hpp"

namespace troupe::simulation::cluster {

void plan_queue(plan& drawn);

/// What the clients of a run share.
struct queue_run {
  queue_checker checks;
  topic_id topic = {}; ///< zero until the group is configured
  bool is_drained = false;
};

/// Adds workers, and with them a producer or else an auditor, which waits until they have drained the queue.
void add_queue_clients(std::vector<std::unique_ptr<client>>& to, const world_parts& world, queue_run& run, bool audits,
                       random_source& seeds);

} // namespace troupe::simulation::cluster
