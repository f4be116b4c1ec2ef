// How much is on its way to each node for replicas there that are behind. However many partitions a node has to catch
// up with, what is read for it takes no more memory than that.
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/base/types.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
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

  enum class priority : std::uint8_t { internal_topic, other_topic };

  /// A replica's place in the queue for a node, and then its reserved share. Releasing it gives up either.
  struct turn {
    std::int64_t position = 0;
    std::atomic<bool> is_granted{false};
    share reserved;
  };

  /// Beyond `total_max_bytes` for all nodes together, each gets one response at a time.
  explicit catch_up_window(std::int64_t size_bytes = 64 * limits::mib, std::int64_t allowance_bytes = 256 * limits::mib,
                           std::int64_t total_max_bytes = INT64_MAX);

  std::shared_ptr<charge> open_charge(node_id to);

  std::int64_t on_its_way(node_id to);
  std::int64_t total_bytes() const;
  bool is_full(node_id to);

  /// Never refused: whoever asks first whether it is full exceeds it by what others take in the same moment.
  share take(node_id to, std::size_t taken_bytes);

  /// Reserves `size_bytes` once the window has room. Within a priority, replicas get equal numbers of bytes (start-time
  /// fair queuing): `position` is that of the replica's last turn plus the bytes sent since, and the lowest goes first.
  /// If the turn is not granted at once, this calls `make_wake`. Its result is called once, on any thread, when the
  /// turn is due, even if it has been given up.
  std::shared_ptr<const turn> request_turn(node_id to, priority rank, std::int64_t position, std::int64_t size_bytes,
                                           const std::function<std::function<void()>()>& make_wake);

private:
  struct state;
  std::shared_ptr<state> state_;
};

} // namespace troupe
