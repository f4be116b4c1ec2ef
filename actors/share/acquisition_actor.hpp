// The actor of one share-partition, beside the partition's leader. It runs share::share_partition.
#pragma once

#include "actors/share/share_router.hpp"
#include "runtime/share/batch_thinner.hpp"

namespace troupe {

/// To the manager: it has had nothing to do for a while, and can be stopped.
struct acquisition_idle {
  share_partition_name of;
  std::uint64_t requests = 0; ///< handled so far
};

struct acquisition_settings {
  share_partition_name of;
  std::string label; ///< for logs
  partition_actor log;
  leader_epoch epoch;
  metadata::image_ptr image;
  caf::actor manager;
  std::shared_ptr<const share_manager_settings> node;
  share::thinner_allowance allowance; ///< shared by the node's share-partitions
};

/// The actor takes share_request, share_stop_waiting and view_update.
caf::actor spawn_acquisition(caf::actor_system& system, acquisition_settings settings);

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::acquisition_idle)
