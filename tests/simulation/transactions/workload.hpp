// The plan and the clients of a run with transactions.
#pragma once

#include "tests/simulation/cluster/client.hpp"
#include "tests/simulation/transactions/transaction_checker.hpp"

#include <array>

namespace troupe::simulation::cluster {

/// Each is shared by two producers, which fence each other. Each also names a consumer group.
constexpr std::array<const char*, 3> simulated_transactional_ids{"a", "b", "c"};

void plan_transactions(plan& drawn, random_source& random);

/// Commits, aborts, stalls, and leaves delayed requests behind, with KIP-890 or the older flow. Once the cluster is
/// healed, it must commit again.
std::unique_ptr<client> make_transactional_producer(const world_parts& world, transaction_checker& checks,
                                                    const std::string& id, bool is_rival, std::uint64_t seed);

/// A read_committed consumer that reads from any replica. With `audited_node` it prefers that node, stops at the ends
/// and has the whole history checked.
std::unique_ptr<client> make_committed_reader(const world_parts& world, transaction_checker& checks,
                                              std::optional<int> audited_node, std::uint64_t seed);

} // namespace troupe::simulation::cluster
