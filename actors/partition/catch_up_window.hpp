// How much is on its way to each node for replicas there that are behind. However many partitions a node has to catch
// up with, what is read for it takes no more memory than that.
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/base/types.hpp"

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

namespace troupe {

/// For many threads.
class catch_up_window {
public:
  /// What one partition has on its way to one node; given back when the last copy goes.
  using share = std::shared_ptr<void>;

  /// Accounts for one response by its real size. A share is taken before the read, and a single batch may be a hundred
  /// times as large.
  struct charge {
    std::shared_ptr<std::atomic<std::int64_t>> allowance; ///< of the node; no records are read while it is used up
    std::atomic<std::int64_t> spent_bytes{0}; ///< taken from `allowance`, and returned with the last reference
    share window;

    ~charge() { *allowance += spent_bytes; }
  };

  /// Beyond `total_max_bytes` for all nodes together, each gets one response at a time.
  explicit catch_up_window(std::int64_t size_bytes = 64 * limits::mib, std::int64_t allowance_bytes = 256 * limits::mib,
                           std::int64_t total_max_bytes = INT64_MAX)
      : size_bytes_(size_bytes), allowance_bytes_(allowance_bytes), total_max_bytes_(total_max_bytes) {}

  std::shared_ptr<charge> open_charge(node_id to) {
    auto made = std::make_shared<charge>();
    made->allowance = counter_in(allowances_, to, allowance_bytes_);
    return made;
  }

  std::int64_t on_its_way(node_id to) { return *of(to); }
  std::int64_t total_bytes() const { return *total_; }
  bool is_full(node_id to) { return on_its_way(to) >= (*total_ < total_max_bytes_ ? size_bytes_ : 1); }

  /// Never refused: whoever asks first whether it is full exceeds it by what others take in the same moment.
  share take(node_id to, std::size_t taken_bytes) {
    auto size_bytes = static_cast<std::int64_t>(taken_bytes);
    auto taken = of(to);
    *taken += size_bytes;
    *total_ += size_bytes;
    return {taken.get(), [taken, total = total_, size_bytes](void*) {
              *taken -= size_bytes;
              *total -= size_bytes;
            }};
  }

private:
  using counter = std::shared_ptr<std::atomic<std::int64_t>>;

  counter of(node_id node) { return counter_in(counters_, node, 0); }

  counter counter_in(std::map<node_id, counter>& all, node_id node, std::int64_t initial) {
    std::lock_guard lock{mutex_};
    auto& known = all[node];
    if (!known)
      known = std::make_shared<std::atomic<std::int64_t>>(initial);
    return known;
  }

  const std::int64_t size_bytes_;
  const std::int64_t allowance_bytes_;
  const std::int64_t total_max_bytes_;
  const counter total_ = std::make_shared<std::atomic<std::int64_t>>(0);
  std::mutex mutex_;
  std::map<node_id, counter> counters_;
  std::map<node_id, counter> allowances_;
};

} // namespace troupe
