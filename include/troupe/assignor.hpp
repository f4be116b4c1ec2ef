// Partition assignors of the classic group protocol. The group's leader runs the one that all members offer.
#pragma once

#include <troupe/group_types.hpp>

#include <functional>
#include <vector>

namespace troupe::client {

struct member_subscription {
  std::string member_id{};
  std::optional<std::string> instance_id{};
  std::set<std::string> topics{};
  std::string user_data{};      ///< group_options::user_data
  partition_set owned{};        ///< empty under eager rebalancing. An assignor sees at most one owner per partition
  std::int32_t generation = -1; ///< in which it received `owned`
};

struct member_assignment {
  partition_set partitions{};
  std::string user_data{}; ///< arrives in partitions_assigned
};

/// The subscribed topics that exist, each with the leader of every partition; -1 where there is none.
using topic_leaders = std::map<std::string, std::vector<node_id>>;

/// By member id. A member that is left out gets nothing.
using group_assignment = std::map<std::string, member_assignment>;

struct assignor {
  std::string name{};
  /// Returns the desired final assignment. Members are sorted by instance id, then by member id. A partition that moves
  /// is withheld from its new owner until the old one has revoked it, and `assign` then runs again.
  std::function<group_assignment(const std::vector<member_subscription>&, const topic_leaders&)> assign{};
  bool is_cooperative = false;  ///< members keep their partitions during a rebalance (KIP-429)
  bool follows_leaders = false; ///< rebalance when a partition's leader changes
};

/// "range", "roundrobin" and "cooperative-sticky", as in Java and librdkafka.
assignor range_assignor();
assignor round_robin_assignor();
assignor cooperative_sticky_assignor();

} // namespace troupe::client
