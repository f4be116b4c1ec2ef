// Copies a log from one data directory into a staging directory on another disk, while the log is in use. Segment files
// only grow, so each pass copies what the source's checkpoint has added. The caller discards the copy if the log was
// truncated meanwhile.
#pragma once

#include "runtime/storage/fs/aligned_buffer.hpp"
#include "runtime/storage/log/partition_log.hpp"
#include "runtime/storage/scheduling/io_scheduler.hpp"

#include <map>

namespace troupe::storage {

/// Where the staging directories of a data directory are. Nothing in it outlives a restart.
std::string staging_root(const std::string& directory);

struct copy_options {
  topic_partition partition;
  std::string source;  ///< a data directory
  std::string staging; ///< below the staging_root() of another; laid out like a data directory
  io_scheduler_ptr source_scheduler = std::make_shared<io_scheduler>();
  io_scheduler_ptr target_scheduler = std::make_shared<io_scheduler>();
  std::uint64_t disk_reserve_bytes = 0; ///< left free on the target's disk
};

class replica_copy {
public:
  /// The most that one step copies, and a pass that copies no more than this has caught up.
  static constexpr std::size_t step_max_bytes = 4 * limits::mib;

  replica_copy(file_system& fs, copy_options options) : fs_(fs), options_(std::move(options)) {}

  /// Copies up to about `size_bytes`, and returns how much.
  result<std::uint64_t> step(std::size_t size_bytes);
  bool has_caught_up() const { return has_caught_up_; }

  /// Completes the copy from the state of the stopped log, and writes its journaled batches to segments too. Returns
  /// the checkpoint for the staged files, which are synced. errc::busy: the log must first finish a truncation.
  result<partition_checkpoint> finish(recovered_partition source, const log_options& options, timestamp_ms now);

  const copy_options& options() const { return options_; }
  std::uint64_t copied_bytes() const;
  /// The offset below which everything is copied.
  offset copied_end() const { return copied_end_; }

private:
  result<void> begin_pass();
  result<void> aim_at(const partition_checkpoint& wanted);
  result<void> remove_others(const std::vector<segment_info>& kept);
  result<std::uint64_t> copy_next(std::size_t size_bytes);
  result<std::uint64_t> copy_range(const segment_info& segment, std::uint64_t from, std::uint64_t end);
  result<void> copy_index(segment_name name);
  result<partition_checkpoint> write_tail(recovered_partition source, const log_options& options, timestamp_ms now);

  file_system& fs_;
  copy_options options_;
  std::map<segment_name, std::uint64_t> copied_;
  std::vector<segment_info> pending_; ///< of this pass, the next one last
  offset pass_end_{0};
  offset copied_end_{0};
  std::uint64_t pass_bytes_ = 0;
  std::optional<segment_name> missing_; ///< the segment that ended the last pass early
  bool has_caught_up_ = false;
  aligned_buffer buffer_;
};

} // namespace troupe::storage
