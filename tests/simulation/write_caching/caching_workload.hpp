// The plans and the clients of runs with write caching.
#pragma once

#include "tests/simulation/cluster/client.hpp"
#include "tests/simulation/write_caching/window_checker.hpp"

namespace troupe::simulation::cluster {

/// After the other workloads have added their topics.
void plan_caching(plan& drawn, caching_plan::test kind, random_source& random);
window_promise window_promise_of(const plan& drawn);
/// The checks that do not hold for cached topics.
std::vector<judge::exemption> exemptions_in(const plan& drawn);

/// Adds the clients that the plan has besides the usual ones.
void add_caching_clients(std::vector<std::unique_ptr<client>>& to, const world_parts& world, window_checker& checks,
                         random_source& seeds);
/// Reads every partition to its end, and has it checked.
std::unique_ptr<client> make_window_auditor(const world_parts& world, window_checker& checks, std::uint64_t seed);

} // namespace troupe::simulation::cluster
