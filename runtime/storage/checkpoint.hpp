// The checkpoint of a data directory says what is in the segments of every partition. Versions 1 to 4 are replaced as a
// whole, and version 5 is appended to. Their grammar is in docs/design/formats.md.
#pragma once

#include "runtime/storage/fs/file_system.hpp"
#include "runtime/storage/log/log_types.hpp"
#include <troupe/error.hpp>

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// Segment files that are not part of their partition any more, and may still be there.
struct segment_garbage {
  topic_partition partition;
  segment_name segment;

  auto operator<=>(const segment_garbage&) const noexcept = default;
};

/// What the file says.
struct checkpoint {
  std::map<topic_partition, partition_checkpoint> partitions;
  /// Deleted partitions: their files may still be there, and the journal may still have batches of theirs.
  std::set<topic_partition> removed;
  std::set<segment_garbage> garbage;

  friend bool operator==(const checkpoint&, const checkpoint&) = default;
};

/// In version 3, or 4 if a partition has seen a transaction. For a log_origin, and for recovery, which must leave the
/// directory readable for the release that wrote it.
std::string encode_checkpoint(const checkpoint& state);
/// errc::wrong_format: another version. errc::corrupt: damaged; the detail says at which position.
result<checkpoint> decode_checkpoint(std::string_view file);

/// "<directory>/checkpoint", and its copy, or before version 5 its predecessor: "<directory>/checkpoint.old".
std::string checkpoint_path(const std::string& directory);
std::string old_checkpoint_path(const std::string& directory);

/// For the result of encode_checkpoint(). Durable on return. The file that was there becomes the old one.
result<void> write_checkpoint_file(file_system& fs, const std::string& directory, std::string_view content);
/// errc::not_found, errc::wrong_format, errc::corrupt (the detail names the file).
result<checkpoint> read_checkpoint_file(file_system& fs, const std::string& path);

struct loaded_checkpoint {
  checkpoint state;
  std::string path;
  std::string header;      ///< identifies the content
  std::string damage = {}; ///< what is wrong with the first file, if its copy was read for that reason
};

/// Reads whichever file of the directory is current, also while the flusher writes. With `only`, other partitions may
/// be left out. Errors: as read_checkpoint_file().
result<loaded_checkpoint> load_checkpoint(file_system& fs, const std::string& directory,
                                          const topic_partition* only = nullptr);

} // namespace troupe::storage
