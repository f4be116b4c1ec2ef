// What an election would do, and what each replica would lose by an unclean one.
#pragma once

#include "actors/operations/replica_logs.hpp"

namespace troupe::operations {

struct election_preview {
  struct replica {
    std::int32_t broker = -1;
    std::optional<storage::log_outline> log{}; ///< nothing: it is offline, or does not tell
    offset loses_from = no_offset;             ///< the end of its log if it loses nothing
  };
  std::string topic;
  partition_id partition;
  std::int32_t leader = -1;        ///< -1: none is known to be available
  std::vector<replica> replicas{}; ///< only for an unclean election
};

/// Of those partitions that need an election.
result<std::vector<election_preview>>
preview_elections(admin_client& admin, const admin_client::partitions_by_topic& partitions, bool is_unclean);

} // namespace troupe::operations
