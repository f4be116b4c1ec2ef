// Compacts logs, as many at a time as it may use threads: detached, since it waits for the disk. After each step it
// rests for as long as that took, so that at least half of the disk is left to producers and consumers.
#pragma once

#include "actors/storage/disk_messages.hpp"
#include "actors/storage/storage_metrics.hpp"
#include "runtime/replication/token_bucket.hpp"
#include "runtime/storage/compaction/compaction_run.hpp"

#include <atomic>
#include <deque>
#include <functional>
#include <optional>

namespace troupe {

/// Any thread may change these while the cleaner runs.
struct cleaner_limits {
  std::atomic<std::size_t> threads{1};
  std::atomic<std::size_t> memory_bytes{0}; ///< for the keys of all runs; 0: as in compaction_options
  std::atomic<std::int64_t> bytes_per_second{replication::token_bucket::unlimited};
};

class log_cleaner_state {
public:
  static inline const char* name = "log_cleaner";

  explicit log_cleaner_state(log_cleaner_actor::pointer self) : self_(self) {}

  void start(storage::file_system& files, storage::compaction_options options, storage_metrics_ptr metrics,
             std::shared_ptr<const cleaner_limits> limits = std::make_shared<cleaner_limits>());
  void add(compaction_wanted& order);
  void go_on();

private:
  struct job {
    partition_internal reply_to;
    std::unique_ptr<storage::compaction_run> run;
  };
  using step_result = result<std::optional<storage::compacted_segment>>;

  void start_jobs();
  std::vector<step_result> step_jobs();
  std::uint64_t moved_bytes() const;
  void count(const storage::compaction_run& run);
  void give_up(const job& failed, const error& why);

  log_cleaner_actor::pointer self_;
  storage::file_system* files_ = nullptr;
  storage::compaction_options options_;
  storage_metrics_ptr metrics_;
  std::shared_ptr<const cleaner_limits> limits_;
  replication::token_bucket throttle_;
  std::deque<compaction_wanted> orders_; ///< waiting; at most one from each partition actor
  std::vector<job> jobs_;                ///< of different partitions
};

log_cleaner_actor::behavior_type log_cleaner(log_cleaner_actor::stateful_pointer<log_cleaner_state> self,
                                             caf::actor_addr owner, storage::file_system* files,
                                             storage::compaction_options options, storage_metrics_ptr metrics);

log_cleaner_actor::behavior_type limited_log_cleaner(log_cleaner_actor::stateful_pointer<log_cleaner_state> self,
                                                     caf::actor_addr owner, storage::file_system* files,
                                                     storage::compaction_options options,
                                                     std::shared_ptr<cleaner_limits> limits,
                                                     storage_metrics_ptr metrics);

/// Starts one that ends with its owner.
using make_log_cleaner = std::function<log_cleaner_actor(caf::actor_addr owner)>;

} // namespace troupe
