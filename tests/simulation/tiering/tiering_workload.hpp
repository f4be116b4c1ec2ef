// The plans of runs with an object store, and the client that changes their topics.
#pragma once

#include "tests/simulation/cluster/client.hpp"

namespace troupe::simulation::cluster {

/// Consecutive seeds take plain, transactional and share-group clients on tiered topics, and compacted topics, in turn.
plan draw_tiering_plan(std::uint64_t seed, std::int64_t fault_time_ms);

/// Turns tiering on and off and deletes a topic, as the plan says. It ends with all topics copied to the store.
std::unique_ptr<client> make_tier_operator(const world_parts& world, std::uint64_t seed);

} // namespace troupe::simulation::cluster
