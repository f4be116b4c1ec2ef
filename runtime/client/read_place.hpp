// From which replica a partition is read: from its leader, or from the one that the leader has named to who says his
// rack (KIP-392). Pure.
//
//     leader --(names a replica)--> replica --(is to be named anew)--> leader
//     replica --(fails)--> leader alone, which is not told the rack --(a moment has passed)--> leader
#pragma once

#include "runtime/base/types.hpp"

#include <cstdint>
#include <optional>

namespace troupe::client {

class read_place {
public:
  /// As long as Kafka's clients keep to one: metadata.max.age.ms.
  static constexpr std::int64_t replica_ms = 300'000;
  /// A replica that lags a little behind has caught up by then; one that has failed is not asked all the time.
  static constexpr std::int64_t leader_alone_ms = 1'000;

  /// Nothing: the leader.
  std::optional<node_id> replica() const noexcept { return replica_; }
  bool says_rack() const noexcept { return replica_ || !until_ms_; }

  void move_to(node_id replica, std::int64_t now_ms) noexcept {
    replica_ = replica;
    until_ms_ = now_ms + replica_ms;
  }
  /// The replica is of no use. False: it is the leader that is read.
  bool leave(std::int64_t now_ms) noexcept {
    if (!replica_)
      return false;
    replica_.reset();
    until_ms_ = now_ms + leader_alone_ms;
    return true;
  }
  void expire(std::int64_t now_ms) noexcept {
    if (until_ms_ && now_ms >= *until_ms_)
      reset();
  }
  /// Another leader names another one.
  void reset() noexcept { *this = {}; }

private:
  std::optional<node_id> replica_;
  std::optional<std::int64_t> until_ms_; ///< nothing: the leader may name a replica
};

} // namespace troupe::client
