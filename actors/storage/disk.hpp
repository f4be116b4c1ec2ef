// The disk actor: alone writes the journal. Batches that arrive while a write is under way form the next group. If the
// journal breaks, it ends with an error, and the node with it: nothing may be acknowledged any more.
#pragma once

#include "actors/scheduler/deadline_timer.hpp"
#include "actors/scheduler/threaded_actor.hpp"
#include "actors/storage/disk_messages.hpp"
#include "actors/storage/storage_metrics.hpp"
#include "runtime/storage/journal/journal.hpp"
#include "runtime/storage/scheduling/commit_delay.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

namespace troupe {

/// What senders may know of the disk from their own threads.
struct disk_pace {
  std::atomic<std::int64_t> idle_since_ns{0}; ///< of the actors' clock, when the last group had been written
  std::atomic<std::int64_t> last_write_ns{0}; ///< how long that took
  std::atomic<bool> last_was_alone{true};     ///< the group was a single batch: nobody else came while one was written
};

class disk_state {
public:
  static inline const char* name = "disk";

  explicit disk_state(disk_actor::pointer self) : self_(self) {}

  const disk_pace& pace() const noexcept { return pace_; }

  void start(std::shared_ptr<storage::journal> journal, storage::file_system* files, std::string directory,
             storage_metrics_ptr metrics);
  void append(journal_append& message);
  void add_member(journal_member& message);
  void commit();
  /// Commits, unless the group is to wait for more batches.
  void commit_when_due();
  void synced(const segments_synced& message);
  void forget(const partitions_forgotten& message);
  void recall(const recall_partition& message);
  void idle();
  void flush_older_files();
  void stop(const caf::error& reason);

private:
  struct durable_end {
    partition_internal partition;
    offset end;
  };

  struct member {
    partition_internal actor;
    bool knows_full = false;
  };

  void arm();
  bool delays_commit();
  void wake_when_idle();
  void say_full(member& to);
  void add_cut(journal_append& message);
  bool has_some_of(const topic_partition& partition) const;
  template <class Work>
  auto wait_for_disk(Work work);
  result<void> write_cuts();
  void add_to_group(journal_append& message);
  void remember_acknowledgement(journal_append& message);
  void acknowledge();
  void count_files();
  void fill_next_group();
  void prepare_for_small_groups();
  void out_of_room();
  void room_again();
  void drop_waiting(const topic_partition& partition);
  void release();
  void release_removals();
  void ask_for_flushes();
  void keep_starts_short(caf::actor_clock::time_point now);
  void plan_erasure(std::int64_t delay_ms);
  void erase();
  void request_flushes(std::size_t spared_files, flush_now how);
  void die(const error& why);

  disk_actor::pointer self_;
  disk_pace pace_;
  std::shared_ptr<storage::journal> journal_;
  storage::file_system* files_ = nullptr;
  std::string directory_; ///< the data directory
  storage_metrics_ptr metrics_;
  std::unordered_map<topic_partition, member> members_; ///< who has entries in the journal
  std::vector<durable_end> group_;                      ///< who is told once the pending group is durable
  std::deque<journal_append> waiting_;                  ///< what did not fit into the pending group
  std::vector<journal_append> cuts_;                    ///< they need not wait for room
  storage::journal_file_number asked_for_;              ///< the file for which flushes were asked last
  storage::commit_delay delay_;
  int groups_until_fill_ = 0; ///< small ones in a row, before blocks are filled ahead again
  bool commit_armed_ = false;
  bool full_ = false;     ///< the pending group found no room
  bool refusing_ = false; ///< for so long that partitions were told
  caf::actor_clock::time_point full_since_;
  caf::actor_clock::time_point leave_at_; ///< the journal's newest file, if it holds enough by then
  bool idle_armed_ = false;
  bool active_ = false; ///< since the last idle check
  bool is_broken_ = false;
  std::uint64_t last_removal_ = 0; ///< see partitions_forgotten
  /// A removal, and the last journal file that may have entries of its partitions or those of earlier ones.
  std::optional<std::pair<std::uint64_t, storage::journal_file_number>> held_removal_;
  std::int64_t erase_at_ms_ = INT64_MAX; ///< when the next erasure of the journal begins
  bool is_erasing_ = false;
  std::optional<deadline_timer> erasure_timer_;
};

/// With a thread of its own; but what is small and comes while there is little to do is written on the thread of
/// whoever hands it over: to wake two threads takes longer than to write it. See docs/design/runtime.md.
class threaded_disk : public threaded_actor<disk_actor::stateful_base<disk_state>> {
public:
  using super = threaded_actor<disk_actor::stateful_base<disk_state>>;

  threaded_disk(caf::actor_config& config, std::shared_ptr<storage::journal> journal, storage::file_system* files,
                std::string directory, storage_metrics_ptr metrics);

protected:
  behavior_type make_behavior() override;

private:
  bool runs_on_worker(const caf::type_erased_tuple& content) const override;

  std::function<behavior_type()> begin_;
};

/// `files` outlives the actor; `directory` is the data directory that the journal is part of.
disk_actor::behavior_type disk(disk_actor::stateful_pointer<disk_state> self, std::shared_ptr<storage::journal> journal,
                               storage::file_system* files, std::string directory, storage_metrics_ptr metrics);

} // namespace troupe
