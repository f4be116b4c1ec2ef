#include "tests/simulation/transactions/workload.hpp"

#include "tests/simulation/transactions/sequential_client.hpp"

namespace troupe::simulation::cluster {

plan draw_transaction_plan(std::uint64_t seed, std::int64_t fault_time_ms) {
  auto drawn = draw_plan(seed, fault_time_ms);
  drawn.transactions = true;
  drawn.producers = drawn.consumers = 0;
  drawn.deletions = drawn.retention = false; // the checker needs every committed record
  drawn.removes_markers = drawn.compaction && !random_source{seed}.one_in(3);
  drawn.topics.resize(1);
  drawn.topics.front().partitions = 3;
  auto brokers = static_cast<std::int32_t>(std::ranges::count_if(drawn.nodes, &config::node_options::is_broker));
  for (auto& node : drawn.nodes) {
    node.log_retention_ms = -1;
    if (drawn.rot) // a compacted segment cannot be repaired, so the internal topics must not roll
      node.log_roll_ms = config::node_options{}.log_roll_ms;
    node.offsets_topic_num_partitions = node.transaction_state_log_num_partitions = transaction_log_partitions;
    node.offsets_topic_replication_factor = node.transaction_state_log_replication_factor = std::min(brokers, 3);
    node.offsets_topic_replication_factor_is_set = node.transaction_state_log_replication_factor_is_set = true;
  }
  drawn.wipes &= brokers >= 3;
  return drawn;
}

} // namespace troupe::simulation::cluster
