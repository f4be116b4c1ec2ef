// Restarts a group from one survivor, after a majority of its voters is lost. This breaks Raft's guarantees for the
// entries that the survivor lacks, so no member of the old group may take part with its old log.
#pragma once

#include "runtime/raft/types.hpp"

namespace troupe::raft {

/// The recovered log starts so far behind the old one that it reuses no term and no index of the lost entries. A node
/// that has followed the old group is then always sent the snapshot, and never mistaken for being up to date.
constexpr std::uint64_t recovery_term_gap = 1'000'000;
constexpr std::uint64_t recovery_index_gap = 1'000'000'000;

/// The snapshot that replaces the survivor's log, still without a state. The survivor is the only voter, and the other
/// members are awaited. Its term must be stored first.
snapshot recovered_base(const voter& survivor, term current, log_index last, const membership& before);

/// What an old member stores in place of its log and its disk id. With a term, it does not help to found a new group.
constexpr hard_state rejoining_state{term{1}, no_node, log_index{}};

} // namespace troupe::raft
