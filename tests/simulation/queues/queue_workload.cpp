#include "tests/simulation/queues/queue_workload.hpp"

namespace troupe::simulation::cluster {

void plan_queue(plan& drawn) {
  drawn.add_topic("jobs", 3, workload::queue);
  drawn.add_topic(drawn.seed % 2 == 0 ? "workers-failed" : "dead-letters", 1, workload::dead_letters);
  for (auto& node : drawn.nodes) {
    node.group_share_delivery_count_limit = simulated_delivery_limit;
    node.group_share_record_lock_duration_ms = 1'500;
    node.group_share_partition_max_record_locks = simulated_lock_limit;
    node.group_share_heartbeat_interval_ms = 1'000;
    node.group_share_session_timeout_ms = 4'000;
  }
}

} // namespace troupe::simulation::cluster
