// The disk of one data directory: how its operations fare, and the space that is set aside on it.
//
// The reserve is a preallocated file. When another program fills the disk, it shrinks to let the metadata log and the
// checkpoint be written, without which nothing could be deleted. Records never get its space.
#pragma once

#include "runtime/base/clock.hpp"
#include "runtime/storage/fs/file_system.hpp"

#include <atomic>
#include <map>
#include <mutex>
#include <optional>

namespace troupe::storage {

struct watched_disk_options {
  std::string directory;
  /// A synced write is slow if it takes longer, apart from an allowance for its size. 0: no write is slow.
  std::int64_t slow_ms = 0;
  std::uint64_t reserve_bytes = 0;  ///< the size of the reserve; 0: there is none
  std::uint64_t free_min_bytes = 0; ///< with less free space, the reserve included, the disk is full
};

/// The state of a disk now, and what has happened since the previous sample.
struct disk_sample {
  bool is_low = false;      ///< on space, at the last probe
  bool was_refused = false; ///< a write found no space
  bool is_slow = false;
  std::uint64_t pending_write = 0; ///< identifies the oldest synced write that is overdue; 0: none is
  std::uint64_t pending_other = 0; ///< the same for other operations, which may well take seconds
};

/// Thread-safe. No lock is held during I/O.
class watched_disk {
public:
  /// Times an operation from its construction to its destruction.
  class operation {
  public:
    operation(watched_disk& disk, bool is_synced_write, std::size_t size_bytes);
    operation(const operation&) = delete;
    operation& operator=(const operation&) = delete;
    ~operation();

  private:
    watched_disk& disk_;
    std::uint64_t id_;
  };

  /// `files` and `clock` outlive it.
  watched_disk(file_system& files, const clock_port& clock, watched_disk_options options);

  const watched_disk_options& options() const noexcept { return options_; }
  disk_sample sample();

  /// Measures the free space and refills the reserve. If the disk seems slow, also times a synced write, so that an
  /// idle disk is judged too; it returns true then. Blocks.
  bool probe();
  /// Times a synced write in any case. For a directory that may share its device with a sick one. Blocks.
  void probe_write();

  /// Whether the last probe found the disk close to full, so that what has a copy elsewhere should leave it.
  bool is_filling() const noexcept { return shortage_bytes_ > 0; }
  /// How much had to leave the disk at the last probe for it to stop filling.
  std::uint64_t shortage_bytes() const noexcept { return shortage_bytes_; }
  bool is_low() const noexcept { return is_low_; }

  /// errc::io_error once the directory's file meta, which an earlier call has seen, is gone. Writes to open files would
  /// still succeed then, and new files would land in the mount point. Blocks.
  result<void> check_presence();

  /// The directory's journal is in this folder of another volume. Its operations count as this disk's.
  void watch_journal(std::string folder);
  bool is_on_journal_volume(std::string_view path);

  void note_removal(const std::string& path, const result<void>& outcome);
  /// The error for a file that the node was not permitted to remove, as long as one of those exists. Blocks.
  std::optional<std::string> refused_removal();

  void note_refusal() { was_refused_ = true; }
  /// Gives up that much of the reserve, or the rest. False if none is left.
  bool release(std::uint64_t size_bytes);
  std::uint64_t reserved_bytes() const noexcept { return reserved_bytes_; }

private:
  struct pending {
    std::uint64_t id;
    std::int64_t due_ns;
    bool is_synced_write;
  };

  bool seems_slow();
  result<void> refill();
  result<void> write_probe();
  std::string reserve_path() const { return options_.directory + "/reserve"; }

  file_system& files_;
  const clock_port& clock_;
  const watched_disk_options options_;
  std::atomic<std::uint64_t> reserved_bytes_{0};
  std::atomic<bool> is_low_{false};
  std::atomic<std::uint64_t> shortage_bytes_{0};
  std::atomic<bool> was_refused_{false};
  std::atomic<bool> has_seen_meta_{false};
  std::mutex mutex_;             ///< guards all that follows
  std::vector<pending> pending_; ///< oldest first
  std::uint64_t last_id_ = 0;
  bool last_was_slow_ = false;                          ///< of the synced writes
  bool any_was_slow_ = false;                           ///< since the previous sample
  std::string journal_folder_;                          ///< empty: it is in the directory
  std::map<std::string, std::string> refused_removals_; ///< the errors, by path
};

} // namespace troupe::storage
