// Write caching: decides which batches of a log may be acknowledged before they are durable, and when to sync them.
//
// A batch is accepted while it and all unsynced batches before it fit the limits. A sync is due at half of any limit,
// so producers wait only for a disk that falls behind, and a crash never loses more than the limits allow.
#pragma once

#include "runtime/base/types.hpp"

#include <cstdint>
#include <deque>
#include <optional>

namespace troupe::storage {

struct window_limits {
  std::int64_t age_ms = 0;     ///< flush.ms
  std::int64_t size_bytes = 0; ///< flush.bytes
  std::int64_t records = 0;    ///< flush.messages
  /// A sync is also due at this size, so that a heavy stream keeps the disk busy.
  std::int64_t stream_bytes = 0;
};

class sync_window {
public:
  explicit sync_window(const window_limits& limits) : limits_(limits) {}

  /// They apply to the batches that have not been accepted yet.
  void set_limits(const window_limits& limits) noexcept { limits_ = limits; }

  /// Adds the batch [base, end). `exposed_ms` is the earliest time at which a producer may have been told that it is
  /// stored. Without that, the batch is accepted only when it is durable.
  void add(offset base, offset end, std::size_t size_bytes, std::optional<std::int64_t> exposed_ms,
           std::int64_t now_ms);
  /// Adds a batch that an earlier owner may have acknowledged. It is accepted whatever the limits, and later ones wait
  /// until it is durable. Only before add().
  void restore(offset base, offset end, std::size_t size_bytes, std::int64_t now_ms) {
    add(base, end, size_bytes, std::nullopt, now_ms);
    accepted_ = batches_.size();
  }
  /// A sync of all batches has been requested.
  void sync_requested() noexcept { requested_ = batches_.size(); }
  /// Everything below `end` is durable.
  void synced(offset end);

  bool empty() const noexcept { return batches_.empty(); }
  /// Of the accepted batches that are not durable; nothing if there are none.
  std::optional<offset> accepted_end() const;
  std::int64_t accepted_bytes() const;
  /// When to request a sync, perhaps in the past; nothing if all batches are covered by one.
  std::optional<std::int64_t> sync_due_ms() const;

private:
  struct batch {
    offset base;
    offset end;
    std::int64_t position = 0; ///< in the bytes that were ever added
    std::int64_t end_position = 0;
    std::int64_t added_ms = 0;
    std::optional<std::int64_t> exposed_ms;
  };

  void accept();

  window_limits limits_;
  std::deque<batch> batches_; ///< not durable yet
  std::size_t accepted_ = 0;  ///< so many from the front
  std::size_t requested_ = 0; ///< likewise
};

} // namespace troupe::storage
