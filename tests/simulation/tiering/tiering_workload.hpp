// The plans of runs with an object store, and the client that changes their topics.
#pragma once

#include "tests/simulation/cluster/client.hpp"

namespace troupe::simulation::cluster {

/// After the workloads have added their topics. Compacted ones are backed up, and in most runs the others are tiered.
void plan_tiering(plan& drawn, random_source& random);

/// Turns tiering on and off, as the plan says. It ends with all topics copied to the store.
std::unique_ptr<client> make_tier_operator(const world_parts& world, std::uint64_t seed);

} // namespace troupe::simulation::cluster
