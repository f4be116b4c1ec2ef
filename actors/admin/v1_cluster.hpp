// The nodes of the cluster, who leads what, and how far the replicas are: as JSON, and what is missing as metrics.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/interface/broker_view.hpp"

#include <cstdint>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace troupe::admin {

/// Its cause and a message; null if there is none.
nlohmann::json sickness_json(const metadata::sickness& what);

/// Each broker with what it leads and holds, and the sums: partitions without a leader, and those that lack a replica.
nlohmann::json cluster_json(const admin_environment& environment, const broker_view& view);

struct replicas_wanted {
  std::string_view topic{};  ///< empty: all
  bool only_lacking = false; ///< only partitions without a leader, or with a replica that is not in sync
  std::uint64_t after = 0;   ///< so many are passed over
  std::uint64_t limit = 100;
};

/// Partitions with their replicas. Each node knows the lag, in records, of its own ones, and of the followers of what
/// it leads; any other is null, as is that of a follower which has not been heard of.
nlohmann::json replicas_json(const admin_environment& environment, const broker_view& view,
                             const replicas_wanted& wanted);

/// troupe_cluster_*: the same on every node that follows the metadata. And what this node leads.
void collect_cluster(const admin_environment& environment, const broker_view& view, metrics::sink& to);

} // namespace troupe::admin
