// The file `cached-topics` in a node's first data directory lists the topics that may have acknowledged records in
// memory only. A clean stop removes it, so a file that is found at the start tells which replicas may have lost some.
#pragma once

#include "runtime/base/error.hpp"
#include "runtime/base/types.hpp"
#include "runtime/storage/fs/file_system.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <caf/actor_addr.hpp>

namespace troupe {

/// Thread-safe, except that calls of store() must not overlap.
class cached_topics {
public:
  /// Reads the file of an earlier process. `files` outlives the result.
  static result<std::shared_ptr<cached_topics>> open(storage::file_system& files, const std::string& directory);

  /// What that file listed, as for metadata::register_unsynced_broker. Nothing after a clean stop.
  const std::optional<std::vector<topic_id>>& left_unsynced() const noexcept { return left_unsynced_; }
  bool was_left_unsynced(const topic_id& topic) const;

  /// Makes the file list `wanted` and the topics of all permits. Only after the controller knows left_unsynced().
  result<void> store(std::set<topic_id> wanted);
  /// The topic was deleted.
  void forget(const topic_id& topic);

  // --- a replica needs a permit while it has acknowledged records that are not durable ---

  /// False unless the file lists the topic, or after close(). A permit that is held stays until release().
  bool acquire(const topic_partition& name, const caf::actor_addr& holder);
  void release(const topic_partition& name);
  /// The holder ends with records that may never become durable. The permit passes to the replica's next actor.
  void abandon(const topic_partition& name);
  bool is_held(const topic_partition& name) const;

  /// Refuses all further permits. Returns the running holders, which release theirs after their next housekeeping.
  std::vector<caf::actor_addr> close();
  bool has_running_holders() const;

  cached_topics(storage::file_system& files, std::string directory) : files_(files), directory_(std::move(directory)) {}

private:
  std::string path() const { return directory_ + "/cached-topics"; }
  result<void> write(const std::set<topic_id>& topics);

  storage::file_system& files_;
  std::string directory_;
  std::optional<std::vector<topic_id>> left_unsynced_;
  mutable std::mutex mutex_;
  std::set<topic_id> permitted_;
  bool is_file_current_ = true;                        ///< it lists exactly permitted_
  std::map<topic_partition, caf::actor_addr> holders_; ///< null: abandoned
  bool is_closed_ = false;
};

} // namespace troupe
