// Collects writes to several files and submits them together. Each file is written by one of the scheduler's
// threads, so the kernel's copies use several cores and overlap with the disk's work.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/storage/fs/aligned_buffer.hpp"
#include "runtime/storage/scheduling/io_scheduler.hpp"

#include <span>
#include <vector>

namespace troupe::storage {

class write_queue {
public:
  /// `capacity_bytes`: the largest write, in whole blocks.
  write_queue(io_scheduler& scheduler, std::size_t capacity_bytes) : scheduler_(scheduler), capacity_(capacity_bytes) {}

  /// Queues `head`, `batches` and padding for the block at `position`. A failure is stored in `outcome`. That and
  /// `target` must live until submit(); a file may be added once until then.
  void add(file& target, std::uint64_t position, std::string_view head, std::span<const bytes> batches,
           result<void>& outcome);
  /// Returns when all queued writes have finished.
  void submit();

private:
  struct queued_write {
    file* target;
    std::uint64_t position;
    std::vector<bytes> parts;
    result<void>* outcome;

    void run(std::size_t max_bytes) const;
  };

  io_scheduler& scheduler_;
  std::size_t capacity_;
  std::vector<queued_write> writes_;
};

} // namespace troupe::storage
