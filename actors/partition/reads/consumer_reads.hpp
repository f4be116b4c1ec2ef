// Serves consumer fetches below the high watermark: from memory at once, or through the reader, which replies to the
// client itself. Tracks the clients that wait for more records.
#pragma once

#include "actors/partition/log/local_replica.hpp"
#include "runtime/replication/leader_core.hpp"

#include <atomic>
#include <unordered_map>

namespace troupe {

class consumer_reads {
public:
  consumer_reads(const partition_context& context, local_replica& replica) : context_(context), replica_(replica) {}
  consumer_reads(const consumer_reads&) = delete;
  consumer_reads& operator=(const consumer_reads&) = delete;
  ~consumer_reads() { end_idle(); }

  /// A fetch that has to wait is registered with `leader`, whose fetch_ready effect leads to wake().
  void fetch_as_leader(const fetch_request& request, replication::leader_core& leader);
  /// `readable`: the replica follows a leader and is not being truncated.
  void fetch_as_follower(const fetch_request& request, bool readable);

  /// Earlier empty replies no longer hold. Must precede the acknowledgement of whatever has changed.
  void end_idle();
  /// For a change that the role does not announce: also wakes the clients that rely on those replies.
  void announce_change();
  void wake(replication::token who);
  void wake_all();
  /// The client has terminated. `leader` is null unless this replica leads.
  void forget(const caf::actor_addr& address, replication::leader_core* leader);
  void demonitor_all();

private:
  /// A client that has waited here, as long as it lives.
  struct waiting_client {
    caf::actor_addr address;
    partition_client reply_to; ///< null: it does not wait now
    request_tag tag;
    replication::waiter place;
  };

  void fetch(const fetch_request& request, errc refusal, replication::leader_core* leader);
  void fetch_below_local(const fetch_request& request, fetch_reply reply);
  bool diverges(const fetch_request& request, fetch_reply& reply) const;
  void wait_for_more(const fetch_request& request, replication::leader_core* leader);
  const storage::partition_log& log() const { return replica_.log(); }

  const partition_context& context_;
  local_replica& replica_;
  std::shared_ptr<std::atomic<bool>> idle_;
  std::unordered_map<replication::token, waiting_client> waiting_; ///< by the client's actor id
};

} // namespace troupe
