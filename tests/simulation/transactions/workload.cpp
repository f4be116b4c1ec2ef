#include "tests/simulation/transactions/workload.hpp"

namespace troupe::simulation::cluster {

void plan_transactions(plan& drawn, random_source& random) {
  drawn.add_topic("transactions", 3, workload::transactions).is_compacted = drawn.has(feature::compaction);
  drawn.removes_markers = drawn.has(feature::compaction) && !random.one_in(3);
}

} // namespace troupe::simulation::cluster
