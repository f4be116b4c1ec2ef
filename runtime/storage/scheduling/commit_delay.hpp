// Decides whether a journal group waits briefly for more batches. Producers with few requests in flight send again as
// soon as they are acknowledged. Without a delay they just miss the next group and wait for two writes each time. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace troupe::storage {

class commit_delay {
public:
  /// A group was written. Returns whether the next one may wait; if so, acknowledged() must follow.
  bool written(std::int64_t begin_ns, std::int64_t end_ns, std::size_t entries);
  /// The entries that arrived during the write have been added. Later ones may be replies to its acknowledgements.
  void acknowledged() noexcept { counts_arrivals_ = true; }
  void entry_added() noexcept;
  /// Until when the pending group waits at the most; nothing if it is to be written now.
  std::optional<std::int64_t> wait_until_ns(std::int64_t now_ns, std::size_t entries);
  bool is_waiting() const noexcept { return wait_.has_value(); }

private:
  struct wait {
    std::int64_t since_ns = 0;
    std::int64_t delayed = 0; ///< entries that the group had by then
    std::int64_t joined = 0;
  };

  void evaluate(const wait& ended, std::int64_t end_ns);

  std::int64_t latency_ns_ = 0; ///< the fastest write so far
  std::int64_t written_ns_ = 0;
  std::size_t expected_ = 0; ///< acknowledged entries that no new one has followed yet
  bool counts_arrivals_ = false;
  std::optional<wait> wait_;
  int backoff_ = 0; ///< rises with each wait that did not pay
  int groups_to_skip_ = 0;
};

} // namespace troupe::storage
