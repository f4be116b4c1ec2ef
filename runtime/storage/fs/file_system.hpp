// The file-system port. Everything that Troupe keeps goes through it, so that tests run on a double that loses
// unsynced writes, tears sectors, flips bits, fills up and fails.
#pragma once

#include "runtime/base/types.hpp"
#include <troupe/error.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// There may be room again, or descriptors. All other errors leave no way to know what is on the disk.
inline bool may_pass(const error& why) noexcept { return why.code == errc::no_space || why.code == errc::busy; }

/// How a file is opened.
struct open_options {
  bool create = false; ///< make it if it is not there; otherwise a missing file is errc::not_found
  bool write = false;
  bool direct = false;        ///< bypass the page cache where the file system can (O_DIRECT); see file::is_direct
  bool data_sync = false;     ///< every write returns only once it is durable (O_DSYNC)
  bool no_read_ahead = false; ///< the page cache loads only what is read
  /// A hint for a file that is allocated once and then overwritten in the page cache: its writes say nothing of the
  /// disk.
  bool mapped = false;
  /// A hint beside `direct`: a write still returns when the device has it, but the page cache keeps a copy. Where the
  /// file system would not report a failure that way, the file is not direct.
  bool fills_cache = false;
  bool drops_cache = false; ///< later reads of the file, through any descriptor, go to the device again
};

/// An open file. With direct I/O, positions, sizes and addresses are multiples of limits::block_size_bytes.
/// Not thread-safe, except that `read_at` may run beside anything.
class file {
public:
  virtual ~file() = default;

  /// Writes all of it, or fails: after a failure the range's content is not known. errc::no_space, errc::io_error.
  virtual result<void> write_at(std::uint64_t position, std::string_view data) = 0;
  /// Reads up to `size` bytes: fewer only at the end of the file.
  virtual result<std::size_t> read_at(std::uint64_t position, char* to, std::size_t size) const = 0;
  /// Makes written data, and the size, durable. After an error what was written counts as lost (fsyncgate).
  virtual result<void> sync() = 0;
  /// Reserves blocks for [0, size) and makes the file that large; the content of the new part reads as zeros.
  virtual result<void> allocate(std::uint64_t size) = 0;
  virtual result<void> truncate(std::uint64_t size) = 0;
  virtual result<std::uint64_t> size() const = 0;
  /// Whether direct I/O was asked for and the file system has it.
  virtual bool is_direct() const noexcept = 0;
  virtual const std::string& path() const noexcept = 0;
  /// Loads a range into the page cache without copying it, and waits for the device. Errors are left to later reads.
  virtual void prefetch(std::uint64_t /*position*/, std::size_t /*size*/) const {}
  /// As write_at() with the parts joined. They may have any addresses and sizes, also with direct I/O.
  virtual result<void> write_parts_at(std::uint64_t position, std::span<const std::string_view> parts);
  /// How much of a range can be read without waiting for the device. If that is not known, all of it.
  virtual std::size_t cached_bytes(std::uint64_t /*position*/, std::size_t size) const { return size; }
  /// For sendfile(); -1 if there is none.
  virtual int descriptor() const noexcept { return -1; }
};

/// Holds a lock on a file until destroyed.
class file_lock {
public:
  virtual ~file_lock() = default;
};

/// Tells a file from its copy, and one file system from another. All zeros: not known.
struct file_identity {
  std::uint64_t device = 0; ///< may change with each mount
  std::uint64_t inode = 0;  ///< mixed with the time of its creation, because numbers are reused
};

class file_system {
public:
  virtual ~file_system() = default;

  virtual result<std::unique_ptr<file>> open(const std::string& path, open_options options) = 0;
  /// Makes the directory and those above it, each durable in its parent; no error if it is there.
  virtual result<void> make_directories(const std::string& path) = 0;
  /// Makes one directory, durable once the one above it is synced; no error if it is there.
  virtual result<void> make_directory(const std::string& path) = 0;
  /// The names in a directory (no "." and ".."), sorted.
  virtual result<std::vector<std::string>> list(const std::string& path) const = 0;
  virtual result<bool> exists(const std::string& path) const = 0;
  virtual result<void> remove(const std::string& path) = 0;
  /// Removes a directory with all that is below it; no error if it is not there.
  virtual result<void> remove_all(const std::string& path) = 0;
  /// Atomic; durable once the directory is synced.
  virtual result<void> rename(const std::string& from, const std::string& to) = 0;
  /// Makes creations, renames and removals in a directory durable.
  virtual result<void> sync_directory(const std::string& path) = 0;
  /// Makes everything durable that was written so far to the file system that holds `path`: content, sizes, names. For
  /// many files at once, where a sync of each would flush the device each time. Only for files with direct I/O: of
  /// others, writing may have failed in the background and been reported elsewhere.
  virtual result<void> sync_all(const std::string& path) = 0;
  /// Excludes other processes (and other holders in this one): errc::in_use if somebody has it.
  virtual result<std::unique_ptr<file_lock>> lock(const std::string& path) = 0;
  virtual result<std::uint64_t> free_bytes(const std::string& path) const = 0;
  /// When the file was last written; no_timestamp if that is not known.
  virtual timestamp_ms modified_at(const std::string& /*path*/) const { return no_timestamp; }
  /// The size of the file system that holds `path`; 0 if that is not known.
  virtual std::uint64_t capacity_bytes(const std::string& /*path*/) const { return 0; }
  /// Changes whenever writes that were not synced may have been lost, as at a reboot. Empty if that is not known.
  virtual std::string boot_id() const { return {}; }
  /// The same for the file system that holds `path`, which also loses them when it fails and is mounted again.
  virtual std::string mount_id(const std::string& /*path*/) const { return boot_id(); }
  virtual file_identity identity(const std::string& /*path*/) const { return {}; }
  /// Gives a file a second name, durable once that directory is synced. Not every file system can.
  virtual result<void> link(const std::string& from, const std::string& /*to*/) {
    return fail(errc::invalid_argument, "cannot link " + from);
  }
};

/// The machine's file system. Lives as long as the process.
file_system& posix_file_system();

/// Replaces a small file as a whole, durably: writes beside it, syncs, renames, syncs the directory.
result<void> write_file_atomically(file_system& fs, const std::string& path, std::string_view content);
/// The directories above a file that is made only once they are durable. Where it is there, only its own directory is
/// synced, for what a killed process has put beside it: syncing all takes a start several milliseconds on a busy disk.
result<void> make_directories_of(file_system& fs, const std::string& file);
/// A whole small file. errc::not_found; errc::too_large beyond `max_bytes`.
result<std::string> read_file(file_system& fs, const std::string& path, std::size_t max_bytes);
/// errc::no_space if less than `reserve_bytes` would be left on the disk of `directory` once a file has grown so much.
result<void> check_room(const file_system& fs, const std::string& directory, std::uint64_t growth_bytes,
                        std::uint64_t reserve_bytes);

} // namespace troupe::storage
