// One run of two clusters: a link copies under faults and is promoted, and in some runs the clusters then fail back.
#pragma once

#include "tests/simulation/cluster/stage.hpp"
#include "tests/simulation/links/link_plan.hpp"

namespace troupe::simulation::cluster {

run_result run_linked_clusters(const link_plan& drawn, bool verbose, bool messages);

} // namespace troupe::simulation::cluster
