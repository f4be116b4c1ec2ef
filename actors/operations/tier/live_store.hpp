// What a running cluster says about its folder in the object store.
#pragma once

#include "runtime/metadata/tier_state.hpp"

#include <vector>

namespace troupe::operations {

struct live_partition {
  metadata::tier_state state{};
  offset local_start = no_offset; ///< of the leader's log; no_offset: unknown
  std::int32_t leader = -1;
  bool is_undecided = false; ///< see wire::describe_tiers_response
  bool is_unwritten = false;
  bool is_loading = false;
  leader_epoch epoch_before_local = no_leader_epoch; ///< of the record before `local_start`; needed only with a gap

  /// Whether the leader's log starts above the tiered end.
  bool has_gap() const { return state.is_tiered() && local_start > state.end; }
};

struct live_topic {
  std::string name;
  topic_id id;
  std::vector<live_partition> partitions{};
};

struct live_store {
  std::string cluster_id;
  metadata::writer_token writer;
  std::vector<live_topic> topics{}; ///< all of them
  std::uint64_t generation = 0;
  bool is_starting = false;
  bool is_detached = false;
  bool is_claim_missing = false; ///< as a broker reports
};

} // namespace troupe::operations
