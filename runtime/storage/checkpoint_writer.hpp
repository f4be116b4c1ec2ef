// Keeps the checkpoint files of a data directory up to date. Single owner.
//
// It writes the incremental format, which has two equal files. Three rules make it safe:
//   1. Appended entries are synced before the header that counts them is written. So a checkpoint takes effect as a
//      whole, and a file that does not match its header is corrupt, not merely unfinished.
//   2. One file is changed at a time, while the other is intact. A checkpoint is durable once both have it.
//   3. Only files that this object has written without an error are appended to. Others are replaced.
#pragma once

#include "runtime/storage/checkpoint_entries.hpp"
#include "runtime/storage/segment/segment_store.hpp"

namespace troupe::storage {

class checkpoint_writer {
public:
  /// `options` outlives it.
  checkpoint_writer(file_system& fs, const segment_store_options& options) : fs_(fs), options_(options) {}

  /// `changes` is as in flush_request.
  void update(const topic_partition& name, const partition_checkpoint& state,
              const std::optional<checkpoint_changes>& changes = {});
  void erase(const topic_partition& name);
  /// Durable on success. After a failure, the directory has this checkpoint or the last durable one.
  result<void> write(const std::set<topic_partition>& removed, const std::set<segment_garbage>& garbage);

  /// Of one file.
  std::uint64_t size_bytes() const noexcept { return size_bytes_; }

private:
  void add_pending(std::string_view entries);
  result<void> append();
  result<void> replace();
  result<void> change_both(const std::function<result<void>(const std::string& path)>& change);

  file_system& fs_;
  const segment_store_options& options_;
  std::map<topic_partition, partition_entries> entries_;
  std::uint64_t live_bytes_ = 0; ///< of their entries
  std::set<topic_partition> removed_;
  std::set<segment_garbage> garbage_;
  bool can_append_ = false;
  std::string pending_;           ///< what the files lack, while they can be appended to
  bool has_first_failed_ = false; ///< the file "checkpoint" may be damaged
  std::uint64_t size_bytes_ = 0;
  std::uint32_t body_checksum_ = 0;
};

/// For recovery, before it relies on what it has loaded: makes that durable, and removes a file that says something
/// else and might be taken for its copy. Returns whether a file is missing now.
result<bool> settle_checkpoint(file_system& fs, const std::string& directory, const loaded_checkpoint& loaded);

} // namespace troupe::storage
