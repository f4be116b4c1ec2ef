// The course of a run with a lasting fault: the cluster forms, the fault begins, the cluster reacts and takes a new
// topic, the fault ends, and the cluster settles. A new producer writes to every partition each second throughout.
#pragma once

#include "tests/simulation/cluster/healing/lasting_fault.hpp"

namespace troupe::simulation::cluster {

void run_lasting_fault(const healing_parts& parts);

} // namespace troupe::simulation::cluster
