// Years in the life of a tiered topic, in a cluster whose clients have finished: it is copied, its copies are copied,
// deleted and brought back, a tool drops their configs, and the cluster has runs of cold starts.
//
// Two rules are checked. A topic keeps every record that it had when its restore succeeded, whatever becomes of the
// topics before it. Once all are deleted, the store has nothing of any.
#pragma once

#include "tests/simulation/cluster/driver.hpp"

namespace troupe::simulation::cluster {

void live_through_copies(driver& runs, site& at);

} // namespace troupe::simulation::cluster
