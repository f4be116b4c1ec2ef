// Compacts logs, one after the other: detached, since it waits for the disk. After each step it rests for as long as
// that took, so that half of a core and of the disk at the least are left to those who produce and consume.
#pragma once

#include "actors/storage/disk_messages.hpp"
#include "actors/storage/storage_metrics.hpp"
#include "runtime/storage/compaction/compaction_run.hpp"

#include <deque>
#include <functional>
#include <optional>

namespace troupe {

class log_cleaner_state {
public:
  static inline const char* name = "log_cleaner";

  explicit log_cleaner_state(log_cleaner_actor::pointer self) : self_(self) {}

  void start(storage::file_system& files, storage::compaction_options options, storage_metrics_ptr metrics);
  void add(compaction_wanted& order);
  void go_on();

private:
  void count(const storage::compaction_run& run);
  void give_up(const error& why);

  log_cleaner_actor::pointer self_;
  storage::file_system* files_ = nullptr;
  storage::compaction_options options_;
  storage_metrics_ptr metrics_;
  std::deque<compaction_wanted> orders_; ///< at most one of each partition; the first one is under way
  std::optional<storage::compaction_run> run_;
};

log_cleaner_actor::behavior_type log_cleaner(log_cleaner_actor::stateful_pointer<log_cleaner_state> self,
                                             caf::actor_addr owner, storage::file_system* files,
                                             storage::compaction_options options, storage_metrics_ptr metrics);

/// Starts one that ends with its owner.
using make_log_cleaner = std::function<log_cleaner_actor(caf::actor_addr owner)>;

} // namespace troupe
