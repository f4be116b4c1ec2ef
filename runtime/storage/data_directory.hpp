// Opens a data directory: locks it, checks whose it is, and recovers every partition from checkpoint, segments and
// journal.
//
//   lock              held while a process uses the directory
//   meta              format version, cluster, node, directory id, the broker's epoch
//   checkpoint        see checkpoint.hpp
//   journal/          see journal.hpp and journal_volume.hpp
//   topics/           see segment_files.hpp
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/base/types.hpp"
#include "runtime/storage/checkpoint.hpp"
#include "runtime/storage/fs/file_system.hpp"
#include "runtime/storage/journal/journal.hpp"
#include "runtime/storage/segment/segment_store.hpp"
#include <troupe/error.hpp>

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

struct data_directory_options {
  std::string path;
  /// Whose data this is. A new directory gets both; an existing one of others is refused. With an empty cluster id
  /// any cluster's directory is taken, and a new one gets `fresh_cluster_id`; if that is empty, too, it belongs to none
  /// until join_cluster().
  std::string cluster_id;
  node_id node{0};
  /// For a new directory; random, so that a wiped disk never passes for the old one.
  std::array<std::uint8_t, 16> fresh_directory_id{};
  std::string fresh_cluster_id;
  journal_options journal;        ///< directory and directory_id are filled in
  segment_store_options segments; ///< directory is filled in
  /// Called once the directory is locked and known to be this node's, before all of it is read: whatever else lies in
  /// it may be opened meanwhile.
  std::function<void()> when_owned;
  /// The directory's lock, if it is held already.
  std::shared_ptr<file_lock> lock;
  /// Of a new directory: see directory_meta.
  std::int16_t metadata_level = 0;
  bool is_extra = false;
  /// The directory of another volume below which the journal is to be; empty: in `path`.
  std::string journal_volume = {};
  /// Called with the journal's folder on that volume, before the journal is opened.
  std::function<void(const std::string&)> when_journal_placed = {};
};

/// The meta file.
struct directory_meta {
  std::string cluster_id;
  node_id node{0};
  std::array<std::uint8_t, 16> directory_id{};
  /// Of the broker's last registration from here: an older copy of the directory has an older one. 0: not known.
  std::int64_t broker_epoch = 0;
  /// The cluster's metadata.version, once it is above the first release's; 0 until then.
  std::int16_t metadata_level = 0;
  /// It holds replicas only. The node's metadata log is in another directory.
  bool is_extra = false;
  /// The file_identity of its file `lock` at that registration, which a copy of the files does not have. 0: not known.
  std::uint64_t lock_inode = 0;

  friend bool operator==(const directory_meta&, const directory_meta&) = default;
};

std::string encode_meta(const directory_meta& meta);
/// errc::wrong_format, errc::corrupt.
result<directory_meta> decode_meta(std::string_view file);
/// The meta file of a directory, which need not be locked. errc::not_found, and as above.
result<directory_meta> read_meta(file_system& fs, const std::string& directory);

/// Makes a directory that belongs to no cluster yet this one's, and notes the broker's epoch unless that is 0; both
/// durably. errc::wrong_format: it is another cluster's.
result<void> join_cluster(file_system& fs, const std::string& directory, const std::string& cluster_id,
                          std::int64_t broker_epoch = 0);

/// Durably raises directory_meta::metadata_level, so that older releases refuse the directory before they recover it.
result<void> raise_metadata_level(file_system& fs, const std::string& directory, std::int16_t level);

struct recovery_report {
  std::vector<std::string> damage; ///< sentences for a person, each with file and position
  bool damage_untold = false;      ///< an earlier life found some, and nobody called forget_damage() since
  bool rebuilt = false;            ///< the checkpoint was lost and rebuilt from the segments
  std::uint64_t journal_bytes = 0;
  std::uint64_t replayed_batches = 0;  ///< from the journal, those that were not in segments
  bool direct = true;                  ///< the file system has direct I/O
  std::string damaged_checkpoint = {}; ///< what was wrong with a checkpoint file whose copy is intact: nothing is lost
};

/// An open data directory: the journal goes to its writer, the segment store to the flusher, and a share of the lock to
/// everybody who writes below it.
struct data_directory {
  directory_meta meta;
  std::string path;
  std::shared_ptr<file_lock> lock;
  std::unique_ptr<troupe::storage::journal> journal;
  std::unique_ptr<segment_store> segments;
  /// Everything that was found. A partition that is not here is new. To be moved into partition logs.
  std::map<topic_partition, recovered_partition> partitions;
  recovery_report report;
  std::set<topic_partition> removed; ///< their batches are refused here, until the flusher adopts a log for them
};

/// The cluster knows of the damage that was found here.
result<void> forget_damage(file_system& fs, const std::string& directory);

/// Makes the directory if it is not there. errc::in_use: another process has it. errc::wrong_format: another version's,
/// cluster's or node's data. errc::permission_denied, errc::io_error, errc::no_space: it can't be written.
result<data_directory> open_data_directory(file_system& fs, data_directory_options options);

} // namespace troupe::storage
