// The actors that bring a log into another data directory: the mover copies its files, and an installer hands them to
// that directory's journal and flusher.
#pragma once

#include "actors/storage/disk_messages.hpp"
#include "runtime/storage/directories/replica_copy.hpp"

#include <atomic>
#include <functional>

namespace troupe {

/// Answered when the copy has nearly caught up. Logs are copied one after the other.
struct copy_replica {
  std::uint64_t id = 0;
  storage::copy_options options;
  std::shared_ptr<const std::atomic<std::int64_t>> bytes_per_second;
  std::function<void(const storage::replica_copy&)> on_progress; ///< runs in the mover
};

/// Completes a copy at once, whatever the rate.
struct finish_copy {
  std::uint64_t id = 0;
  storage::recovered_partition source;
  storage::log_options options;
  timestamp_ms now;
};

/// Ends a copy and removes its staging directory.
struct discard_copy {
  std::uint64_t id = 0;
};

/// INTERNAL: the mover to itself.
struct copy_on {};

/// Makes staged files a data directory's log of the partition; `checkpoint` may also be that of an empty log.
struct install_replica {
  topic_partition partition;
  std::string files;
  storage::partition_checkpoint checkpoint;
};

struct copy_outcome {
  result<storage::partition_checkpoint> checkpoint; ///< empty in the response to copy_replica
};

using replica_mover_actor = caf::typed_actor<caf::replies_to<copy_replica>::with<copy_outcome>,
                                             caf::replies_to<finish_copy>::with<copy_outcome>,
                                             caf::reacts_to<discard_copy>, caf::reacts_to<copy_on>>;

/// `files` outlives the actor.
replica_mover_actor spawn_replica_mover(caf::actor_system& system, bool own_thread, storage::file_system* files);

/// Answers one install_replica with a copy_outcome, once the log is durable or after ten seconds. It sends nothing to
/// the directory after that.
caf::actor spawn_replica_installer(caf::actor_system& system, disk_actor disk, flusher_actor flusher);

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::copy_replica)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::finish_copy)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::discard_copy)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::copy_on)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::install_replica)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::copy_outcome)
