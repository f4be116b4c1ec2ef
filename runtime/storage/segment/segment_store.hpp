// Writes and removes segment files: the flusher's part of storage. Single owner; a segment_reader may read the same
// files at the same time.
//
// This order keeps acknowledged data safe:
//   flush(requests)      writes and syncs; nothing refers to it yet
//   write_checkpoint()   makes the requests' checkpoints durable, then removes what they gave up
//   only then            journal::checkpointed(partition, flushed_end) may be told
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/storage/checkpoint.hpp"
#include "runtime/storage/disk_orders.hpp"
#include "runtime/storage/fs/aligned_buffer.hpp"
#include "runtime/storage/fs/file_system.hpp"
#include "runtime/storage/scheduling/io_scheduler.hpp"
#include "runtime/storage/segment/write_queue.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace troupe::storage {

class checkpoint_writer;
class flush_task;
class removal_task;

struct segment_store_options {
  std::string directory; ///< the data directory; must be locked by this process
  std::size_t open_files_max = 512;
  std::size_t sync_each_max = 8; ///< more files and directories than that are synced by one file_system::sync_all
  std::size_t write_size_bytes = 4 * limits::mib;   ///< of one write at the most
  std::size_t last_blocks_bytes = 32 * limits::mib; ///< memory for the last blocks of segments
  std::uint64_t preallocate_max_bytes = 64 * limits::mib;
  std::size_t removals_max = 16; ///< files of segments that are removed in one go: each may take some milliseconds
  std::uint64_t disk_reserve_bytes = 0; ///< left free on the disk
  io_scheduler_ptr scheduler = std::make_shared<io_scheduler>();
  /// The checkpoint is rewritten when it is larger than twice its live entries by this much.
  std::uint64_t checkpoint_slack_bytes = 256 * limits::kib;
};

class segment_store {
public:
  /// `known`: what the directory's checkpoint says (see data_directory.hpp).
  segment_store(file_system& fs, segment_store_options options, const checkpoint& known);
  ~segment_store();

  /// Carries out all requests, each with its own result, in their order; all that succeed are synced on return.
  /// A request that fails (errc::no_space, errc::io_error) leaves its partition as it was and may be given again.
  std::vector<result<flush_result>> flush(std::span<const flush_request> requests);

  /// The same in steps: add() requests to a new task, run it on any thread, and end it. Until then, only other flushes,
  /// checkpoints and removals of garbage are allowed.
  std::shared_ptr<flush_task> begin_flush();
  /// False if the task has no descriptor left, or if any task has a request of the partition.
  bool can_add(const flush_task& task, const topic_partition& partition) const;
  void add(flush_task& task, flush_request request);
  std::vector<result<flush_result>> end_flush(flush_task& task);

  /// Takes the end of a partition's segments away, as of the next checkpoint: until it is durable, a crash brings it
  /// back. Nobody else may have an order for the partition. What rotted below the end stays as it is; a cut in the
  /// middle of it takes all of it away.
  result<segment_cut_result> cut(const segment_cut& request);

  /// Writes batches, synced on success, where a segment is corrupt or unreadable. What is patched by half stays as
  /// corrupt as it was. errc::not_found: the segment is gone, and the request does not restore it.
  result<void> patch(const segment_patch& request);

  /// Before a cut or a removal. Returns the folder of the copy, which is empty if there were no records.
  result<std::string> set_aside(const aside_request& request);

  /// Deletes a partition: its files go once the checkpoint is durable. Flushes that come for it later are refused with
  /// errc::unknown_topic_or_partition, unless they adopt a log for it.
  void remove_partition(const topic_partition& partition);
  /// Removals are numbered. Those that the store was constructed with share the first number.
  static constexpr std::uint64_t first_removal = 1;
  std::uint64_t last_removal() const noexcept { return last_removal_; }
  /// The journal has no entry left of the partitions up to that removal, and no flush for them is in flight.
  /// Checkpoints omit them once their files are gone.
  void forget_removals(std::uint64_t last) noexcept { forgotten_removal_ = last; }

  /// commit_checkpoint(), and then remove_garbage().
  result<void> write_checkpoint();
  /// Durable on success. From then on, the files that no partition refers to any more may be removed.
  result<void> commit_checkpoint();
  /// Removes some of those files: true if there are more. A failure to remove is not an error: it is tried again after
  /// the next checkpoint.
  bool remove_garbage();
  /// The same as a task for any thread. Null if there is nothing to remove, or if the previous task has not run yet.
  /// All other calls stay allowed: one that needs a name which the task removes waits for it, or runs it.
  std::shared_ptr<removal_task> begin_removal();
  /// Waits for that task or runs it, if there is one. The next begin_removal() also ends a task that has run.
  void end_removal();
  /// Whether there is something that the checkpoint file does not say yet.
  bool has_news() const noexcept { return dirty_; }
  /// Whether a removal has failed since the last checkpoint. The next checkpoint makes it begin again.
  bool has_failed_removal() const noexcept { return has_failed_removal_; }
  /// Makes has_news() true.
  void request_checkpoint() noexcept { dirty_ = true; }
  /// has_news(), or files are left to be removed.
  bool checkpoint_due() const noexcept { return dirty_ || removal_ || has_removable_files(); }

  /// Cuts the padding of all segments that are open, and closes them: for a clean stop, after write_checkpoint.
  void close();

  /// The bytes written to segments so far, padding included.
  std::uint64_t written_bytes() const noexcept { return written_bytes_; }
  /// The size of the last checkpoint that this store has written.
  std::uint64_t checkpoint_bytes() const noexcept;

private:
  struct open_segment {
    topic_partition partition;
    segment_name name;
    std::unique_ptr<file> log;
    std::uint64_t allocated = 0; ///< the file's size
    std::uint64_t end = 0;       ///< what of it is data
    std::uint64_t evictions = 0; ///< evictions_ before its last flush
  };
  using open_list = std::list<open_segment>;

  /// The data in a segment's last block, which is written again with what follows it.
  struct partial_block {
    segment_name name;
    std::uint64_t end = 0; ///< in the file
    std::string data;
  };

  result<void> adopt(const flush_request& request, flush_task& out);
  result<void> prepare(const flush_request& request, flush_task& out);
  result<open_segment*> open(const flush_request& request);
  result<std::unique_ptr<file>> open_to_patch(const segment_patch& request);
  result<void> make_directory(const topic_partition& partition, flush_task& out);
  void evict_for_another();
  result<std::string> last_block(const open_segment& target, const flush_request& request);
  result<void> make_room(open_segment& target, std::uint64_t end);
  void finish(const topic_partition& partition, const finished_segment& segment);
  result<void> name_compacted(const topic_partition& partition, segment_name name, flush_task& out);
  void find_leftovers(const topic_partition& partition);
  void trim_cuts();
  result<void> trim_index(const flush_request& request);
  result<offset> cut_last(const segment_cut& request, segment_info& last, offset last_end);
  void note(const flush_request& request);
  void keep_last_block(const flush_request& request);
  void forget_block(const topic_partition& partition);
  void close_segment(open_list::iterator which);
  void close_partition(const topic_partition& partition);
  bool has_removable_files() const noexcept { return !removable_segments_.empty() || !removable_partitions_.empty(); }
  bool may_remove(const segment_garbage& garbage) const;
  void await_removal_of(const topic_partition& partition);
  void await_removal_of_names(const flush_request& request);
  void note_removed(const topic_partition& partition);

  file_system& fs_;
  segment_store_options options_;
  std::unique_ptr<checkpoint_writer> checkpoint_;
  std::map<topic_partition, std::uint64_t> removed_; ///< with the number of the removal
  std::uint64_t last_removal_ = first_removal;
  std::uint64_t forgotten_removal_ = 0;
  std::set<topic_partition> doomed_; ///< removed_ whose files are not gone yet
  std::set<segment_garbage> garbage_;
  bool has_failed_removal_ = false;
  std::vector<segment_garbage> removable_segments_;   ///< of garbage_: the checkpoint on disk says so
  std::vector<topic_partition> removable_partitions_; ///< of doomed_, likewise
  std::shared_ptr<removal_task> removal_;             ///< begun and not ended
  std::map<topic_partition, segment_info> cuts_;      ///< last segments with something behind their size
  std::set<topic_id> emptied_;                        ///< their directories may be removed, but not durably
  std::unordered_set<topic_partition> directories_;   ///< made durably
  std::unordered_set<topic_id> topic_directories_;
  std::unordered_map<topic_partition, const flush_request*> flushing_; ///< in tasks that have not ended
  std::uint64_t evictions_ = 0;                                        ///< of open segments, for their descriptors
  open_list open_;                                                     ///< most recently used first
  std::unordered_map<topic_partition, open_list::iterator> open_by_partition_;
  std::unordered_map<topic_partition, partial_block> blocks_;
  std::size_t blocks_size_bytes_ = 0;
  aligned_buffer buffer_;
  bool dirty_ = false;
  std::uint64_t written_bytes_ = 0;
};

} // namespace troupe::storage
