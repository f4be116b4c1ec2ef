// Builds and sends a leader's responses to its followers, within the catch-up windows and the replication quota.
#pragma once

#include "actors/partition/log/local_replica.hpp"
#include "runtime/replication/leader_core.hpp"

#include <map>

namespace troupe {

class follower_feed {
public:
  follower_feed(const partition_context& context, const local_replica& replica, const replication::leader_core& core)
      : context_(context), replica_(replica), core_(core) {}

  /// Returns whether the stream continues.
  bool send(const replication::follower_answer& answer);
  /// The last response is no longer in flight: the follower has fetched again, or its connection has changed.
  void release(node_id follower) {
    on_their_way_.erase(follower);
    streamed_.erase(follower);
  }
  void acknowledge(node_id follower, offset end);
  bool has_room(node_id follower) const { return !way_to(follower).is_full(follower); }

private:
  catch_up_window& way_to(node_id follower) const;
  const storage::partition_log& log() const { return replica_.log(); }

  const partition_context& context_;
  const local_replica& replica_;
  const replication::leader_core& core_;
  std::map<node_id, catch_up_window::share> on_their_way_; ///< to replicas that are behind, until they ask again
  std::map<node_id, std::vector<std::pair<offset, catch_up_window::share>>> streamed_; ///< with their end offsets
};

} // namespace troupe
