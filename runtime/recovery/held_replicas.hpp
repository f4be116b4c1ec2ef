// The replicas on a stopped node. Once it starts, it deletes those that the cluster's metadata do not assign to it.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/storage/fs/file_system.hpp"

namespace troupe::recovery {

/// With the topic's name, which is empty if `own` does not know it.
using replica_names = std::map<topic_partition, std::string>;

bool is_assigned(const metadata::metadata_image& image, const topic_partition& name, node_id node);

/// Those that have segments in one of the directories, and those that the node's `own` metadata assign to it, whose
/// records may all be in the journal.
replica_names held_replicas(storage::file_system& fs, const std::vector<std::string>& directories,
                            const metadata::metadata_image& own, node_id node);

} // namespace troupe::recovery
