// Collects writes to several files in one aligned buffer and submits them together, so that they share the disk's
// latency.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/storage/fs/aligned_buffer.hpp"
#include "runtime/storage/scheduling/io_scheduler.hpp"

#include <span>
#include <vector>

namespace troupe::storage {

class write_queue {
public:
  /// `capacity_bytes`: whole blocks.
  write_queue(io_scheduler& scheduler, std::size_t capacity_bytes) : scheduler_(scheduler), capacity_(capacity_bytes) {}

  /// Queues `head`, `batches` and padding for the block at `position`, and submits whenever the buffer is full. A
  /// failure is stored in `outcome`. That and `target` must live until submit(); a file may be added once until then.
  void add(file& target, std::uint64_t position, std::string_view head, std::span<const bytes> batches,
           result<void>& outcome);
  /// Returns when all queued writes have finished.
  void submit();

private:
  struct queued_write {
    file* target;
    std::uint64_t position;
    std::size_t begin; ///< in the buffer
    std::size_t size;
    result<void>* outcome;
  };

  io_scheduler& scheduler_;
  std::size_t capacity_;
  aligned_buffer buffer_;
  std::vector<queued_write> writes_;
};

} // namespace troupe::storage
