// A request to set a replica's log aside and fetch it again, shared by the connection that waits for it, the partition
// manager and the partition. It ends when the copy can begin.
#pragma once

#include "runtime/base/types.hpp"
#include <troupe/error.hpp>

#include <mutex>
#include <optional>

namespace troupe {

class replica_refill {
public:
  /// With the leader epoch in which the log was emptied. Only the first call counts.
  void finish(result<leader_epoch> outcome) {
    const std::lock_guard lock{mutex_};
    if (!outcome_)
      outcome_ = std::move(outcome);
  }

  /// Nothing while it is in progress.
  std::optional<result<leader_epoch>> outcome() const {
    const std::lock_guard lock{mutex_};
    return outcome_;
  }

  std::optional<std::int64_t> deadline_ns; ///< only for the partition manager

private:
  mutable std::mutex mutex_;
  std::optional<result<leader_epoch>> outcome_;
};

} // namespace troupe
