// Where the replicas of partitions that there are should go once brokers have come, or before some leave: evenly, on
// different racks, and with as few copies as that takes. Pure; whoever asks has the cluster carry it out (KIP-455).
#pragma once

#include "runtime/base/types.hpp"
#include <troupe/error.hpp>

#include <cstddef>
#include <string>
#include <vector>

namespace troupe::metadata {

/// One that may have replicas.
struct spread_broker {
  node_id node;
  std::string rack;         ///< those without one share the rack ""
  bool is_cordoned = false; ///< spread() gives it no new replica
};

struct spread_partition {
  std::size_t topic = 0;         ///< any number, the same for all partitions of a topic; they are dense
  std::vector<node_id> replicas; ///< the preferred leader first; some may be on brokers that are to have none
};

/// The replicas of each partition from now on, the preferred leader first. Of each topic no broker has two more than
/// another one, nor of all together, unless racks are in the way. `replication_factor`: 0 leaves to each partition as
/// many as it has. Error invalid_replication_factor: there are not enough brokers.
result<std::vector<std::vector<node_id>>> spread(const std::vector<spread_broker>& brokers,
                                                 const std::vector<spread_partition>& partitions,
                                                 std::size_t replication_factor);

} // namespace troupe::metadata
