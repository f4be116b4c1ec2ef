// The metadata with which a recovered cluster starts, and what the survivor alone can serve of it.
#pragma once

#include "runtime/base/cluster_lineage.hpp"
#include "runtime/metadata/id_gaps.hpp"
#include "runtime/metadata/image.hpp"

namespace troupe::recovery {

using metadata::epoch_gap;
using metadata::producer_id_gap;

/// The snapshot of `image` at `version`, with the new lineage and the gaps. Every broker is fenced and no partition has
/// a leader. In-sync replicas become eligible leader replicas, so whichever returns first with its data may lead.
result<bytes> recovered_snapshot(const metadata::metadata_image& image, const cluster_lineage& lineage,
                                 metadata::metadata_version version);

struct partition_at_risk {
  std::string topic;
  partition_id partition;
  bool has_replica = false;         ///< on the survivor, but neither in sync nor eligible
  std::vector<node_id> complete_on; ///< the brokers that had every acknowledged record
};

/// The partitions of which the survivor has no complete replica, by topic name.
std::vector<partition_at_risk> partitions_at_risk(const metadata::metadata_image& image, node_id survivor);

} // namespace troupe::recovery
