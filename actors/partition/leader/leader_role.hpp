// One leadership of a partition. Feeds the leader core with appends, follower fetches and metadata, and carries out its
// effects. Its state ends with the leadership.
#pragma once

#include "actors/partition/leader/follower_feed.hpp"
#include "actors/partition/leader/leader_appends.hpp"
#include "actors/partition/leader/transaction_verifier.hpp"
#include "actors/partition/log/local_replica.hpp"
#include "actors/partition/partition_feature.hpp"
#include "actors/partition/reads/consumer_reads.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/replication/leader_core.hpp"

#include <vector>

namespace troupe {

/// What an append may have to wait for, in order.
enum class admission_stage : std::uint8_t {
  features,    ///< partition_feature::takes_append()
  replicas,    ///< with acks=all: enough in-sync replicas, if they are expected soon
  transaction, ///< the coordinator's confirmation, if the batch opens a transaction
};

class leader_role {
public:
  /// Starts the epoch of `context.role` and tells the followers to fetch. `resumes`: an earlier actor of this partition
  /// may have left an ISR proposal in flight.
  leader_role(const partition_context& context, local_replica& replica, consumer_reads& reads,
              partition_features& features, bool resumes);
  leader_role(const leader_role&) = delete;
  leader_role& operator=(const leader_role&) = delete;

  /// The last call. Answers all waiting requests, except the appends that were never admitted, which it returns.
  [[nodiscard]] std::vector<append_request> resign();
  const replication::leader_core& core() const { return core_; }
  replication::leader_core& core() { return core_; }
  leader_appends& appends() { return appends_; }
  void publish_metrics();

  // --- clients ---

  void append(append_request& request) { admit(request, admission_stage::features); }
  /// Takes the request through the stages from `from` on, and appends it.
  void admit(append_request& request, admission_stage from);
  void on_verified(const transaction_reply& reply);
  /// Refuses the held writes of the partition's coordinator: its successor loads only what is in the log by now.
  void fence_coordinator();
  void expire_verifications() { verifier_.expire(); }
  void fetch(const fetch_request& request) { reads_.fetch_as_leader(request, core_); }
  void forget_client(const caf::actor_addr& client) { reads_.forget(client, &core_); }
  void delete_records(const delete_records_request& request);

  // --- the local log ---

  /// After batches were added to the log and to the core.
  void on_appended();
  /// Hands new batches to the journal and to the followers.
  void write_out();
  void on_durable(offset end);
  void log_start_moved();
  void give_up_deletions(errc why);

  // --- followers and the controller ---

  void on_fetch(const replication::replica_fetch& fetch);
  /// Tells the local log and the followers how far compaction may remove the markers of expired producers.
  void share_replicated_end();
  void share_producers() { feed_.share_producers(); }
  void on_connection(const replica_connection& message);
  void on_proposal(const isr_answered& message);
  void on_alarm();
  /// The context has new metadata for the same leadership.
  void metadata_changed();
  void options_changed();

private:
  struct deletion {
    offset before;
    request_tag tag;
    partition_admin_client reply_to;
  };

  void carry_out(replication::effects effects);
  void append_held();
  void answer_deletions();
  void answer_replica(const replication::follower_answer& answer);
  void look_for_room(node_id follower);
  void call_followers();
  void propose();
  void show_followers() const;
  const storage::partition_log& log() const { return replica_.log(); }

  const partition_context& context_;
  local_replica& replica_;
  consumer_reads& reads_;
  partition_features& features_;
  replication::leader_core core_;
  leader_appends appends_{context_, replica_, core_};
  transaction_verifier verifier_{context_, replica_, appends_};
  follower_feed feed_{context_, replica_, core_};
  deadline_timer timer_{context_.self, [this] { on_alarm(); }, [this] { return context_.now_ms(); }};
  std::vector<append_request> held_; ///< until enough replicas are in sync, or it seems that there will not be
  offset shared_end_ = no_offset;    ///< what the followers were last told by share_replicated_end()
  std::vector<deletion> deletions_;  ///< not durable yet on all replicas that may lead
};

} // namespace troupe
