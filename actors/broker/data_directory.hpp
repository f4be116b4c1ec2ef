// The actors of one data directory. Those of the first are children of the broker, and their failure ends the node.
// Each extra directory has a supervisor of its own, which ends with the first of them that fails.
#pragma once

#include "actors/partition/manager/replica_directories.hpp"
#include "actors/storage/reader_keeper.hpp"

namespace troupe {

struct directory_plan {
  std::function<disk_actor()> spawn_disk;
  make_reader spawn_reader;
  std::function<flusher_actor(const disk_actor&, const reader_actor&)> spawn_flusher;
  std::size_t readers = 1;
  storage::io_scheduler_ptr scheduler = std::make_shared<storage::io_scheduler>();
  std::shared_ptr<const storage::watched_disk> watched = {};
};

directory_actors spawn_directory_actors(caf::actor_system& system, const directory_plan& plan,
                                        const supervision_log_ptr& supervision);

/// An exit message stops its children, each within `stop_timeout`.
caf::actor supervise_extra_directory(caf::actor_system& system, std::string path, directory_actors children,
                                     supervision_log_ptr supervision, std::chrono::milliseconds stop_timeout);

/// Takes the replicas of an extra directory offline, and logs its first failure. Safe from any thread.
void fail_directory(directory_board& board, std::size_t index, const std::string& why);

} // namespace troupe
