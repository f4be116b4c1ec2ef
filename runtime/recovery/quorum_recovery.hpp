// Rebuilds a metadata quorum from the data directory of one stopped node, and lets other old nodes rejoin it.
//
//   auto plan = plan_recovery(fs, directory, node, now);   locks and reads; changes nothing
//   recover(fs, *plan);                                    after a crash, plan and recover again
//
// Errors of the plans: in_use (the node runs), not_found (no metadata), wrong_format (another node's directory, or one
// that needs the other procedure), corrupt, and those of the disk. Each detail is a message for the operator.
#pragma once

#include "runtime/raft/types.hpp"
#include "runtime/recovery/recovered_image.hpp"
#include "runtime/storage/fs/file_system.hpp"

namespace troupe::recovery {

/// An entry that cannot be applied, and those after it. No controller got past it, so none of them took effect.
struct bad_suffix {
  std::string cause;
  std::vector<raft::entry> entries{}; ///< those with records, beginning with the bad one
};

struct recovery_plan {
  std::string directory;
  std::shared_ptr<storage::file_lock> lock;
  cluster_lineage lineage; ///< of the recovered cluster
  /// After the whole log. Entries that the survivor does not know to be committed count too, because they may be.
  metadata::image_ptr image;
  raft::position last;
  raft::membership members;
  bool is_done = false;                ///< an earlier run has rewritten the log
  std::optional<bad_suffix> dropped{}; ///< `image`, `last` and `members` are then those before it

  /// Where recover() copies a log from which it drops entries.
  std::string saved_log() const {
    return directory + "/metadata-before-recovery-" + std::to_string(lineage.recoveries);
  }
};

result<recovery_plan> plan_recovery(storage::file_system& fs, const std::string& directory, node_id node,
                                    timestamp_ms now);
/// For a log with an entry that cannot be applied, which plan_recovery() refuses.
result<recovery_plan> plan_recovery_from_bad_entry(storage::file_system& fs, const std::string& directory, node_id node,
                                                   timestamp_ms now);
result<void> recover(storage::file_system& fs, const recovery_plan& plan);

/// The metadata as a stopped node last had it. It locks the directory meanwhile, and changes nothing.
result<metadata::image_ptr> read_stored_metadata(storage::file_system& fs, const std::string& directory, node_id node);

struct rejoin_plan {
  std::string directory;
  std::shared_ptr<storage::file_lock> lock;
  cluster_lineage lineage;        ///< of the recovered cluster
  std::uint64_t lost_entries = 0; ///< of this node's metadata log, behind the end of the survivor's
  /// Created by the lost entries, so the node will delete their records. Nothing: the log does not tell.
  std::optional<std::vector<std::string>> lost_topics{};
  bool is_done = false;
  metadata::image_ptr own = metadata::metadata_image::empty(); ///< after this node's whole log
  metadata::image_ptr recovered{};           ///< where the survivor's log ended; null if this node's does not tell
  std::vector<topic_partition> unassigned{}; ///< `own` has these partitions without a replica on this node
};

/// For a directory with marker::fenced. Rejoining discards its metadata log and keeps its replicas.
result<rejoin_plan> plan_rejoin(storage::file_system& fs, const std::string& directory, node_id node);
result<void> rejoin(storage::file_system& fs, const rejoin_plan& plan);

} // namespace troupe::recovery
