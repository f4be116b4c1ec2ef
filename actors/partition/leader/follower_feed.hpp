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
  void release(node_id follower);
  void acknowledge(node_id follower, offset end);
  bool has_room(node_id follower) const { return !way_to(follower).is_full(follower); }

  /// For a follower that is behind: returns whether it may be sent records now. Otherwise it waits in the window's
  /// queue, and the partition's actor runs `on_turn` when it is time to call this again.
  bool take_turn(node_id follower, std::function<void()> on_turn);
  bool awaits_turn(node_id follower) const { return turns_.contains(follower) && turns_.at(follower).ticket; }
  /// Call this after the responses were sent. It passes on the turns that were taken or are no longer needed.
  void end_turns();

  /// Sends remembered_producers to the waiting followers that lack the latest. Others get it with their next records.
  void share_producers();
  void resend_producers(node_id follower) { shared_[follower].expiries.reset(); }
  void note_round(const replication::replica_fetch& fetch);

private:
  struct shared_producers {
    std::uint64_t round = 0;               ///< of the follower's last fetch
    std::optional<std::uint64_t> expiries; ///< local_replica::producer_expiries() when the list was last sent
  };

  struct follower_turn {
    const catch_up_window* window = nullptr;
    std::int64_t position = 0;
    std::shared_ptr<const catch_up_window::turn> ticket;
    bool is_taken = false;
  };

  void share_producers_with(node_id follower);
  catch_up_window& way_to(node_id follower) const;
  const storage::partition_log& log() const { return replica_.log(); }

  const partition_context& context_;
  const local_replica& replica_;
  const replication::leader_core& core_;
  std::map<node_id, shared_producers> shared_;
  std::map<node_id, follower_turn> turns_;
  std::shared_ptr<std::function<void()>> on_turn_; ///< a wake-up may arrive after the leadership has ended
  /// To replicas that are behind, until they ask again.
  std::map<node_id, std::shared_ptr<catch_up_window::charge>> on_their_way_;
  std::map<node_id, std::vector<std::pair<offset, catch_up_window::share>>> streamed_; ///< with their end offsets
};

} // namespace troupe
