// The course of a run with a lasting fault: the cluster forms, the fault begins, the cluster reacts and takes a new
// topic, the fault ends, and the cluster settles. A new producer writes to every partition each second throughout.
// Beside a second fault, lasting or passing, there are no time limits until all have ended.
#pragma once

#include "tests/simulation/cluster/healing/lasting_fault.hpp"

namespace troupe::simulation::cluster {

void run_lasting_faults(driver& runs, site& at);

} // namespace troupe::simulation::cluster
