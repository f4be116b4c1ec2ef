// Compacts one log: reads its segments twice, and writes new ones. Step by step, so that its owner decides how fast,
// and may stop at any time. It may run beside everybody else who uses the same files: it only reads those that there
// are.
//
// A new segment is written beside, under new_segment_path(), and synced. It counts once the segment store has given it
// its name, and a checkpoint knows it: so a file with the name of a revision is always whole.
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/storage/compaction/compaction.hpp"
#include "runtime/storage/disk_orders.hpp"
#include "runtime/storage/fs/file_system.hpp"
#include "runtime/storage/scheduling/io_scheduler.hpp"
#include <troupe/error.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

struct compaction_options {
  std::string directory;                        ///< the data directory
  std::size_t memory_bytes = 128 * limits::mib; ///< for keys; a log with more is compacted in several runs
  std::size_t step_bytes = 4 * limits::mib;     ///< what one step reads, more or less
  std::uint64_t seed = 0;                       ///< see key_table
  io_scheduler_ptr scheduler = std::make_shared<io_scheduler>();
};

class compaction_run {
public:
  compaction_run(file_system& fs, compaction_options options, compaction_order order);
  /// Removes what is half written.
  ~compaction_run();

  /// Reads on. Gives a segment now and then: the first ones first. Errors end the run: errc::corrupt (see rot()),
  /// errc::not_found (retention was quicker), errc::no_space, errc::io_error.
  result<std::optional<compacted_segment>> step();
  /// The last segment was given.
  bool done() const noexcept { return done_; }

  const compaction_order& order() const noexcept { return order_; }
  const std::optional<segment_rot>& rot() const noexcept { return rot_; }
  std::uint64_t read_bytes() const noexcept { return read_bytes_; }
  std::uint64_t written_bytes() const noexcept { return written_bytes_; }
  std::uint64_t removed_records() const noexcept { return core_.removed_records(); }

private:
  struct input;
  struct output;

  result<void> remove_leftovers();
  result<bool> read_some(bool learns);
  result<void> begin_input();
  result<void> begin_output();
  result<void> add(const std::vector<bytes>& batches);
  result<std::optional<compacted_segment>> end_output();

  file_system& fs_;
  compaction_options options_;
  compaction_order order_;
  compaction core_;
  bool is_learning_ = true;
  std::size_t next_ = 0;      ///< of order_.segments: the one that is read, or will be
  std::size_t group_end_ = 0; ///< behind the last one that goes into the same file
  std::unique_ptr<input> in_;
  std::unique_ptr<output> out_;
  std::optional<segment_rot> rot_;
  std::uint64_t read_bytes_ = 0;
  std::uint64_t written_bytes_ = 0;
  bool done_ = false;
};

} // namespace troupe::storage
