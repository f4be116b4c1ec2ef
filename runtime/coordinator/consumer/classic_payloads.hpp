// The subscriptions and assignments of classic consumers, in terms of topic ids. Unknown topics are left out.
//
// clang-format off
//     subscription  version:int16 [topic:string] user_data:bytes? owned:partitions (1) generation:int32 (2)
//                   rack:string? (3)
//     assignment    version:int16 partitions user_data:bytes?
//     partitions    [topic:string [partition:int32]]
// clang-format on
#pragma once

#include "runtime/coordinator/cluster_catalog.hpp"
#include "runtime/coordinator/group_commands.hpp"

namespace troupe::coordinator {

struct classic_subscription {
  std::vector<std::string> topics; ///< sorted
  partition_set owned;
  std::optional<std::string> rack;
};

struct classic_assignment {
  partition_set partitions;
  bool has_user_data = false;
};

/// Nothing if it is malformed.
std::optional<classic_subscription> parse_subscription(std::string_view data, const cluster_catalog& cluster);
/// Whether the subscription owns a partition that none of the assignments has. In a cooperative rebalance (KIP-429),
/// its member must revoke that partition and join again before another member gets it.
bool has_unassigned_partition(std::string_view subscription, const std::vector<std::string_view>& assignments);
/// Empty data is an empty assignment.
std::optional<classic_assignment> parse_assignment(std::string_view data, const cluster_catalog& cluster);
bytes encode_assignment(const partition_set& partitions, const cluster_catalog& cluster);

} // namespace troupe::coordinator
