#include "tests/simulation/queues/queue_workload.hpp"

#include "tests/simulation/transactions/workload.hpp"

namespace troupe::simulation::cluster {

plan draw_queue_plan(std::uint64_t seed, std::int64_t fault_time_ms) {
  auto drawn =
      draw_transaction_plan(seed, fault_time_ms); // it also keeps every record, and replicates the internal topics
  drawn.transactions = drawn.compaction = false;
  drawn.queues = true;
  drawn.topics.push_back(drawn.topics.front());
  drawn.topics.back().name = "dead-letters";
  drawn.topics.back().partitions = 1;
  for (auto& node : drawn.nodes) {
    node.group_share_delivery_count_limit = simulated_delivery_limit;
    node.group_share_record_lock_duration_ms = 1'500;
    node.group_share_partition_max_record_locks = 100;
    node.group_share_heartbeat_interval_ms = 1'000;
    node.group_share_session_timeout_ms = 4'000;
  }
  return drawn;
}

} // namespace troupe::simulation::cluster
