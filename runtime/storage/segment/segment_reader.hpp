// Reads batches from segment files: the reader's part of storage. Single owner; may run beside the segment_store that
// writes the same files, since an order never reaches beyond what is synced.
//
// Unless the order allows file ranges, every batch is checked before it is given out: structure, checksum, offset and
// epoch. A bad one is errc::corrupt with file and position, and is never served; what lies behind it is found again.
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/storage/disk_orders.hpp"
#include "runtime/storage/fs/aligned_buffer.hpp"
#include "runtime/storage/fs/file_system.hpp"
#include "runtime/storage/scheduling/io_scheduler.hpp"
#include "runtime/storage/segment/index_file.hpp"
#include "runtime/storage/segment/segment_walk.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::storage {

class range_source;
class read_history;

struct segment_reader_options {
  std::string directory;                          ///< the data directory
  std::size_t cache_bytes = 64 * limits::mib;     ///< for read positions, indexes, prefetching and direct reads
  std::size_t chunk_size_bytes = 1 * limits::mib; ///< of one system call, unless a batch is larger
  std::size_t open_segments_max = 256;            ///< one descriptor each
  io_scheduler_ptr scheduler = std::make_shared<io_scheduler>();
};

/// What a time search found.
struct time_match {
  bytes batch; ///< the first one with such a timestamp: the record must be looked for inside. Empty: none
  offset next; ///< with no batch: the end of what was searched
};

/// Whether some batches lie so far behind an index entry that finding them takes too long. `chunk_size` is the
/// reader's.
bool lacks_entries(chunk_source& source, const std::vector<index_entry>& entries, std::size_t chunk_size);

class segment_reader {
public:
  /// `on_damage` gets a sentence with file and position for damage that was repaired or read around, such as in an
  /// index.
  segment_reader(file_system& fs, segment_reader_options options,
                 std::function<void(const std::string&)> on_damage = {});
  ~segment_reader();

  /// errc::corrupt: the batch that is next is damaged. errc::not_found: the segment is gone (retention): plan anew.
  /// errc::io_error. If batches before a damaged one were found, they are the result, and the next read fails.
  result<segment_batches> read(const segment_read& order);
  /// errc::corrupt also if a damaged batch stands before the first one that is found: it may be the one.
  result<time_match> find_by_time(const segment_time_search& order);
  /// What the last of both ran into, behind what it gave. Its size is 0 if a file is missing, short or unreadable.
  const std::optional<segment_rot>& rot() const noexcept { return rot_; }

  /// Loads one chunk that a sequential consumer will need next into the page cache. False if there is none.
  bool read_ahead();

  /// The partition's files are gone or will be.
  void forget(const topic_partition& partition);

  /// Carries out a check, which uses none of the caches.
  result<segment_findings> verify(const segment_check& check);

  /// The memory of read positions, of indexes that could not be searched in their files, and for direct reads.
  std::uint64_t cached_bytes() const noexcept;
  /// The bytes that reads and searches have taken from segments and indexes so far.
  std::uint64_t read_bytes() const noexcept { return read_bytes_; }

private:
  struct open_segment;
  using segment_key = std::pair<topic_partition, segment_name>;
  using open_list = std::list<open_segment>;

  result<open_segment*> open(const topic_partition& partition, const segment_extent& extent);
  result<index_entry> find_start(open_segment& segment, const segment_extent& extent, range_source& source,
                                 const std::function<bool(const index_entry&)>& precedes);
  result<void> load_index(open_segment& segment, const segment_extent& extent);
  result<void> rebuild_index(open_segment& segment, const segment_extent& extent);
  result<std::vector<index_entry>> make_index(const file& log, const segment_extent& extent) const;
  result<void> store_index(const segment_key& key, const std::vector<index_entry>& entries);
  result<void> replace_index(const topic_partition& partition, const segment_extent& extent);
  result<void> read_segment(const segment_read& order, const segment_extent& extent, segment_batches& out);
  std::unique_ptr<file> open_if_cold(open_segment& segment, std::uint64_t position, std::uint64_t size_bytes);
  bool take_file_range(const segment_read& order, const segment_extent& extent, const open_segment& segment,
                       segment_batches& out);
  result<index_entry> take_batches(const segment_read& order, const segment_extent& extent, const open_segment& segment,
                                   range_source& source, const index_entry& start, std::size_t& largest_batch_bytes,
                                   segment_batches& out);
  std::unexpected<error> note_rot(const open_segment& segment, const segment_walk::damage& damage, offset reached);
  std::unexpected<error> note_failure(const topic_partition& partition, const segment_extent& extent, offset from,
                                      const error& why);
  void report(const std::string& sentence) const;

  file_system& fs_;
  segment_reader_options options_;
  std::function<void(const std::string&)> on_damage_;
  std::unique_ptr<read_history> history_;
  open_list open_; ///< most recently used first
  std::map<segment_key, open_list::iterator> by_key_;
  aligned_buffer staging_; ///< for direct reads, from the first one on
  std::uint64_t read_bytes_ = 0;
  std::optional<segment_rot> rot_;
  std::shared_ptr<int> loans_ = std::make_shared<int>(); ///< each file range that is given out holds a copy
};

} // namespace troupe::storage
