// What a running cluster says about its folder in the object store.
#pragma once

#include "runtime/metadata/tier_state.hpp"

#include <vector>

namespace troupe::command {

struct live_partition {
  metadata::tier_state state{};
  offset local_start = no_offset; ///< of the leader's log; no_offset: unknown
};

struct live_topic {
  std::string name;
  topic_id id;
  std::vector<live_partition> partitions{}; ///< may be empty if it has nothing in the store
};

struct live_store {
  std::string cluster_id;
  metadata::writer_token writer;
  std::vector<live_topic> topics{}; ///< all of them
};

} // namespace troupe::command
