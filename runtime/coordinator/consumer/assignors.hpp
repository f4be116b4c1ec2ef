// The server-side assignors. Each gives every partition of a subscribed topic to exactly one subscriber.
#pragma once

#include "runtime/coordinator/cluster_catalog.hpp"
#include "runtime/coordinator/group_commands.hpp"

namespace troupe::coordinator {

struct assignment_input {
  struct member {
    std::vector<std::size_t> topics; ///< positions in assignment_input::topics, ascending
    partition_set previous;          ///< its last target
  };
  std::vector<cluster_catalog::topic> topics;
  std::vector<member> members;
};

/// Balances the number of partitions per member, and moves a partition only to improve the balance. With equal
/// subscriptions the counts differ by at most one. The result is in the order of the members.
std::vector<partition_set> assign_uniform(const assignment_input& input);

/// Splits each topic into contiguous ranges, so that topics with equal sizes and subscribers are co-partitioned.
std::vector<partition_set> assign_range(const assignment_input& input);

} // namespace troupe::coordinator
