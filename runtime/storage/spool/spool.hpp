// Copies of the batches that a node has acknowledged and not synced. They are written to preallocated files and not
// synced either, so the kernel's page cache keeps them when the process dies.
//
// All replicas fill one file after the other. A descriptor is written after its batch, and erased once the batch is
// durable elsewhere. A file is used again when all its descriptors are erased.
//
// Even a write to the page cache can block, as on a frozen volume. So the writes are queued in order, and another
// thread may carry them out.
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/storage/fs/file_system.hpp"
#include "runtime/storage/log/log_types.hpp"
#include "runtime/storage/spool/spool_format.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

namespace troupe::storage {

struct spool_options {
  std::uint64_t file_bytes = 4 * limits::mib; ///< a multiple of 1 KiB
  std::size_t files_max = 64;
  std::uint64_t disk_reserve_bytes = 0; ///< left free on the disk
};

/// Thread-safe, but the calls for one partition must not overlap. No file is used while the mutex is held.
class spool {
public:
  struct addition {
    bool is_kept = false; ///< false: there is no room, so the batch may be acknowledged only when it is durable
    std::vector<topic_partition> to_sync = {}; ///< they hold old files, and the spool is half full
  };

  /// `files` outlives the spool.
  spool(file_system& files, std::string directory, const spool_options& options)
      : files_(files), directory_(std::move(directory)), options_(options) {}

  /// Before all other calls: reads what an earlier process has left, and syncs it. False if some of it is lost.
  result<bool> recover();

  /// `after`: the log before the batch. `end`: the offset behind it. The spool's directory must exist.
  addition add(const topic_partition& name, log_position after, const bytes& batch, offset end);
  /// Like add(), but may return before the write. If `is_kept`, then `done` is told whether that has succeeded.
  addition submit(const topic_partition& name, log_position after, const bytes& batch, offset end,
                  std::function<void(bool)> done);
  /// From now on, only add(), drain(), sync() and trim() use files. `wake` must have another thread call drain().
  void defer_writes(std::function<void()> wake) { wake_ = std::move(wake); }
  /// Carries out the writes that are queued.
  void drain();
  /// The partition's batches up to `end` are durable, or not needed any more.
  void release(const topic_partition& name, offset end);
  /// The batches that continue this log. They stay until release(); the partition's other batches are dropped.
  std::vector<tail_batch> resume(const topic_partition& name, log_position log);
  /// Whether add() has listed the partition in `to_sync` since its last release().
  bool wants_sync(const topic_partition& name) const;
  /// Those that have batches here.
  std::vector<topic_partition> partitions() const;

  /// Makes all batches durable. Not beside trim().
  result<void> sync();
  /// Removes the files that hold no batch.
  void trim();
  /// Like trim(), and removes each other file once it is free. A file that is used again would keep old batches.
  void retire_files();
  /// After a file could not be created, add() tries again only after this call.
  void allow_growth();

private:
  struct part {
    std::uint32_t number = 0;
    std::unique_ptr<file> handle; ///< its first write creates it
    std::uint64_t size_bytes = 0;
    std::uint64_t sequence = 0; ///< counts the files that were begun
    std::uint32_t next_slot = 0;
    std::uint32_t next_position = 0;
    std::size_t users = 0;  ///< entries, also those that are being written or erased
    bool is_broken = false; ///< it could not be created

    bool has_room_for(std::size_t batch_bytes) const;
    void rewind();
  };
  using part_ptr = std::shared_ptr<part>;
  struct entry {
    part_ptr file;
    std::uint32_t slot = 0;
    log_position after;
    offset end;
    bytes batch;              ///< shared with the log
    std::uint64_t ticket = 0; ///< of its write
  };
  /// Writes an entry or, without `done`, erases it.
  struct write {
    entry what;
    topic_partition name{};
    std::uint32_t position = 0;
    std::function<void(bool)> done{};
  };
  struct replica {
    std::deque<entry> entries; ///< by offset
    bool wants_sync = false;
  };

  std::string path_of(std::uint32_t number) const { return directory_ + '/' + std::to_string(number); }
  result<bool> recover_file(std::uint32_t number);
  bool make_room(std::size_t size_bytes, addition& out);
  result<void> create_file(part& target);
  void wake_writer(std::unique_lock<std::mutex>& lock);
  bool write_run(std::span<const write> run);
  void finish_run(std::span<const write> run, bool has_succeeded);
  void ask_for_syncs(addition& out);
  void erase(const std::vector<entry>& entries);

  file_system& files_;
  const std::string directory_;
  const spool_options options_;
  std::function<void()> wake_ = [this] { drain(); };
  std::mutex drain_mutex_;   ///< keeps the writes in order
  mutable std::mutex mutex_; ///< guards all that follows, and the counters of the parts
  std::map<topic_partition, replica> replicas_;
  part_ptr current_;
  std::vector<part_ptr> unused_;
  std::size_t file_count_ = 0;
  std::uint32_t next_number_ = 0;
  std::uint32_t retired_below_ = 0;
  std::uint64_t sequence_ = 0;
  bool may_grow_ = true;
  std::vector<write> queue_;
  std::uint64_t last_ticket_ = 0;
  std::uint64_t written_ticket_ = 0;
  bool has_woken_ = false;
};

} // namespace troupe::storage
