// Remembers where recent reads have ended. A read that continues there needs no index, and is probably followed by
// another one, whose bytes can be prefetched. Pure.
#pragma once

#include "runtime/storage/log/log_types.hpp"

#include <deque>
#include <map>

namespace troupe::storage {

class read_history {
public:
  using segment_key = std::pair<topic_partition, segment_name>;

  struct cursor {
    std::uint64_t position = 0;
    std::size_t largest_batch_bytes = 0; ///< that this sequence of reads has met
    std::uint64_t prefetch_end = 0;
    std::uint64_t traffic_bytes = 0; ///< of all reads, when this one ended; 0 before the first read
  };

  struct prefetch {
    segment_key segment;
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
  };

  /// Cursors take an eighth of `budget_bytes`. Prefetched bytes that wait in the page cache take half of it.
  read_history(std::size_t budget_bytes, std::size_t step_bytes)
      : budget_bytes_(budget_bytes), step_bytes_(step_bytes) {}

  std::optional<cursor> find(const segment_key& segment, offset next) const;
  /// A read that began at `start` has ended before the batch `next`.
  void advance(const segment_key& segment, cursor start, const index_entry& next, std::uint64_t segment_bytes);
  void forget(const topic_partition& partition);

  /// Takes one step of the oldest planned prefetch.
  std::optional<prefetch> take_prefetch() { return take_step(planned_.begin()); }
  /// Takes one step of a planned prefetch that overlaps `needed`.
  std::optional<prefetch> take_prefetch(const prefetch& needed);

  std::size_t size_bytes() const noexcept;

private:
  using cursor_map = std::map<std::pair<segment_key, offset>, cursor>;

  std::optional<prefetch> take_step(const std::deque<prefetch>::iterator& plan);

  std::size_t budget_bytes_;
  std::size_t step_bytes_;
  std::uint64_t traffic_bytes_ = 1;
  cursor_map newer_; ///< replaces older_ when it is full
  cursor_map older_;
  std::deque<prefetch> planned_;
};

} // namespace troupe::storage
