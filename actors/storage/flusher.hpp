// The flusher: detached, moves durable batches from memory to segments and keeps the checkpoint, so that journal files
// can be recycled. A full disk makes it fail and nothing is lost: the journal still has everything.
#pragma once

#include "actors/storage/disk_messages.hpp"
#include "actors/storage/storage_metrics.hpp"
#include "runtime/storage/segment/segment_store.hpp"

#include <atomic>
#include <chrono>
#include <deque>
#include <exception>
#include <future>
#include <list>
#include <memory>
#include <utility>
#include <vector>

namespace troupe {

class flusher_state {
public:
  static inline const char* name = "flusher";

  explicit flusher_state(flusher_actor::pointer self) : self_(self) {}
  /// Waits for the running tasks, so that the store can serve another flusher.
  ~flusher_state();

  void start(std::shared_ptr<storage::segment_store> segments, disk_actor disk, reader_actor reader,
             storage_metrics_ptr metrics);
  void add(flush_order& order);
  void cut(cut_order& order);
  void patch(const patch_order& order);
  void remove(const remove_partitions& message);
  void recall(const recall_partition& message);
  /// Answers for the tasks that have finished, and starts more. Each bypass write is a task of its own, so that it
  /// waits for no other partition. The other orders share one task at a time, and with it their syncs.
  void flush_round(flush_group why);
  void flush_all(flush_group why);
  /// Everything that was ordered goes to disk, then it quits.
  void stop(const caf::error& reason);

private:
  struct client {
    partition_internal actor;
    bool waits_for_checkpoint = false;
  };

  struct running_task {
    std::shared_ptr<storage::flush_task> work;
    std::vector<client> clients; ///< for its flushes
    bool is_bypass = false;
    caf::actor_clock::time_point began = {};
    std::unique_ptr<std::atomic<bool>> has_run = std::make_unique<std::atomic<bool>>(false);
    std::exception_ptr thrown = {};
    std::future<void> done = {}; ///< once its thread has also woken the flusher
  };

  void arm();
  bool start_task(bool is_bypass);
  void end_tasks(bool waits);
  result<void> set_aside(const storage::aside_request& request);
  void answer(std::vector<client>& clients, std::vector<result<storage::flush_result>>& results);
  void count(const storage::flush_task& task);
  void write_checkpoint();
  void tell_checkpoint();
  void tidy_up();
  void start_removal(std::shared_ptr<storage::removal_task> task);
  void retry_removals_later();
  void wake_after(std::chrono::milliseconds delay);
  void die(const error& why);

  flusher_actor::pointer self_;
  std::shared_ptr<storage::segment_store> segments_;
  disk_actor disk_;
  reader_actor reader_;
  storage_metrics_ptr metrics_;
  std::deque<flush_order> bypassing_; ///< at most one order per partition is in either queue
  std::deque<flush_order> background_;
  std::list<running_task> running_;
  std::future<void> removal_done_; ///< of the latest removal, once its thread has also woken the flusher
  std::vector<std::pair<partition_internal, flush_done>> unconfirmed_; ///< answers that wait for the checkpoint file
  segments_synced synced_;                                             ///< flushed, but not in the checkpoint file yet
  partitions_forgotten removed_;                                       ///< the same for deleted partitions
  caf::actor_clock::time_point next_checkpoint_;
  bool armed_ = false;     ///< a flush_group is on its way
  bool alarm_set_ = false; ///< a later one is
  bool awaits_removal_retry_ = false;
  bool reported_full_ = false;
  bool is_broken_ = false;
};

flusher_actor::behavior_type flusher(flusher_actor::stateful_pointer<flusher_state> self,
                                     std::shared_ptr<storage::segment_store> segments, disk_actor disk,
                                     reader_actor reader, storage_metrics_ptr metrics);

} // namespace troupe
