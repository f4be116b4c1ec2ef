// The file `cached-topics` in a node's first data directory lists the topics that may have acknowledged records in
// the spool only, and names the mount of its file system. So a start in another one knows which replicas may have lost
// some.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/storage/fs/file_system.hpp"
#include "runtime/storage/spool/spool.hpp"
#include <troupe/error.hpp>

#include <functional>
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
  static result<std::shared_ptr<cached_topics>> open(storage::file_system& files, const std::string& directory) {
    return open(files, directory, {});
  }
  static result<std::shared_ptr<cached_topics>> open(storage::file_system& files, const std::string& directory,
                                                     const storage::spool_options& options);

  /// What that file listed, as for metadata::register_unsynced_broker. Nothing if no cached record was lost.
  const std::optional<std::vector<topic_id>>& left_unsynced() const noexcept { return left_unsynced_; }
  bool was_left_unsynced(const topic_id& topic) const;

  /// Makes the file list `wanted` and the topics of all permits. Only after the controller knows left_unsynced().
  result<void> store(std::set<topic_id> wanted);
  /// The topic was deleted.
  void forget(const topic_id& topic);
  /// Drops the records of replicas without an actor for which `is_gone` returns true.
  void drop_abandoned(const std::function<bool(const topic_partition&)>& is_gone);
  /// At the end of a stop: makes what is left in the spool durable. After an error a reboot may lose it.
  result<void> seal();

  // --- a replica needs a permit while it has acknowledged records that are not durable ---

  /// False unless the file lists the topic, or after close(). A permit that is held stays until release().
  bool acquire(const topic_partition& name, const caf::actor_addr& holder);
  void release(const topic_partition& name);
  /// The holder ends with records that may never become durable. The permit passes to the replica's next actor.
  void abandon(const topic_partition& name);
  /// For a replica's new actor: the records that continue its log. If there are any, it has the permit.
  std::vector<storage::tail_batch> resume(const topic_partition& name, const caf::actor_addr& holder,
                                          storage::log_position log);
  bool is_held(const topic_partition& name) const;
  /// Null if there is no running holder.
  caf::actor_addr holder_of(const topic_partition& name) const;
  /// For the holders of permits.
  storage::spool& spool() { return spool_; }

  /// Refuses all further permits. Returns the running holders, which release theirs after their next housekeeping.
  std::vector<caf::actor_addr> close();
  bool has_running_holders() const;

  // --- the logs of partitions without a leader, on their way to the controller ---

  struct waiting_log {
    leader_epoch epoch; ///< of the partition
    storage::log_position log;
  };
  void note_log(const topic_partition& name, waiting_log log);
  std::optional<waiting_log> noted_log(const topic_partition& name) const;

  cached_topics(storage::file_system& files, std::string directory, const storage::spool_options& options = {})
      : files_(files), directory_(std::move(directory)), spool_(files, spool_path(), options) {}

private:
  std::string path() const { return directory_ + "/cached-topics"; }
  std::string spool_path() const { return directory_ + "/spool"; }
  result<void> recover(std::string_view file);
  result<void> write(const std::set<topic_id>& topics, const std::string& boot);

  storage::file_system& files_;
  std::string directory_;
  storage::spool spool_;
  std::optional<std::vector<topic_id>> left_unsynced_;
  mutable std::mutex mutex_;
  std::set<topic_id> permitted_;
  bool is_file_current_ = true;                        ///< it lists exactly permitted_
  std::map<topic_partition, caf::actor_addr> holders_; ///< null: abandoned
  std::map<topic_partition, waiting_log> waiting_;
  bool is_closed_ = false;
};

} // namespace troupe
