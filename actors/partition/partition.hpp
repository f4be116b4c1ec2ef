// The actor of one replica of a partition. It switches between the leader and the follower role as the metadata
// require, and routes each message to the component that handles it (docs/design/replication.md).
#pragma once

#include "actors/partition/follower/append_forwarder.hpp"
#include "actors/partition/follower/follower_role.hpp"
#include "actors/partition/leader/leader_role.hpp"
#include "actors/partition/log/local_replica.hpp"
#include "actors/partition/log/log_truncation.hpp"
#include "actors/partition/partition_context.hpp"
#include "actors/partition/partition_feature.hpp"
#include "actors/partition/reads/consumer_reads.hpp"
#include "actors/partition/reads/offset_lookup.hpp"
#include "actors/partition/repair/segment_repair.hpp"
#include "actors/partition/repair/transaction_rescan.hpp"
#include "runtime/record/validator.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace troupe {

/// What it is made from.
struct partition_start {
  topic_partition name;
  std::string topic_name;
  caf::actor_addr manager; ///< the partition ends with it, whatever it dies of
  partition_role role;
  std::vector<node_id> connected; ///< of the nodes with other replicas
  bool revived = false;           ///< in this life of the node there was an actor for it already
  metadata::topic_options options;
  storage::recovered_partition recovered;
  metrics::partition_counters_ptr counters = std::make_shared<metrics::partition_counters>();
};

class partition_state {
public:
  static inline const char* name = "partition";

  explicit partition_state(partition_internal::pointer self) : context_(self) {}

  void start(partition_environment environment, partition_start from);

  void append(append_request& request);
  void append_mirrored(mirror_request& request) { features_.deliver(parts(), request); }
  void fetch(const fetch_request& request);
  void list_offset(const list_offset_request& request) { lookup().list_offset(request); }
  void epoch_end(const epoch_end_request& request) {
    if (leader_ && request.starts_coordinator)
      leader_->fence_coordinator();
    lookup().epoch_end(request);
  }
  void delete_records(const delete_records_request& request);
  void tell_size(const partition_size_request& request);
  void tell_producers(const active_producers_request& request);

  void durable(const journal_durable& message);
  void room(const journal_room& message) { replica_.set_room(message.available); }
  void flushed(flush_done& message);
  void search_missed_on(const search_missed& message) { lookup().search_missed_on(message); }
  void find_max_timestamp(const max_timestamp_known& message) { lookup().find_max_timestamp(message); }
  void flush_wanted(flush_now how);
  void keep_house(const housekeep& message);
  void play(const partition_role& role);
  void refill(const refill_order& order);
  void on_fetch(const replica_asked& message);
  void on_answer(const replica_answered& message);
  void on_replicated_end(const replication::replicated_end& message);
  void on_remembered_producers(replication::remembered_producers& message);
  void on_producer_pressure(const replication::producer_pressure& message);
  void on_eviction_request(const replication::eviction_request& message);
  void on_connection(const replica_connection& message);
  void on_proposal(const isr_answered& message);
  void on_cut(const cut_done& message) { on_truncation(truncation_.on_cut(message)); }
  void on_rot(const rot_found& message) { tell_repair(&segment_repair::on_corruption, message); }
  void on_repair_fetch(const repair_asked& message) { repair_.serve(message, truncation_.active()); }
  void on_repair(const repair_answered& message) { tell_repair(&segment_repair::on_response, message); }
  void on_patch(const patch_done& message) { tell_repair(&segment_repair::on_patch, message); }
  void on_late_repair(const repair_late& message) { tell_repair(&segment_repair::on_timeout, message); }
  void on_scan(const scan_step& step) { tell_repair(&segment_repair::on_scan, step); }
  void on_checked(const check_done& message) { tell_repair(&segment_repair::on_checked, message); }
  void on_compacted(segment_compacted& message);
  void on_late_append(const late_append_asked& message);
  void on_late_answer(const replication::late_appended& answer) { forwarder_.on_response(answer); }
  void on_late_overdue(late_append_overdue message) { forwarder_.on_timeout(message); }
  void on_verified(const transaction_reply& reply);
  void on_rescanned(const fetch_reply& reply);
  void on_own_read(fetch_reply& reply);
  void change(const options_changed& message);
  void give_back(const give_back_memory& message);
  void on_down(const caf::down_msg& down);
  void stop(const caf::error& reason);

private:
  enum class state : std::uint8_t {
    idle,      ///< the partition has no leader, or this node has no peers to follow
    preparing, ///< elected, but a feature delays the leadership
    leading,
    following,
    // A follower keeps its role during these two, and a new role waits for their end.
    draining,   ///< a truncation waits for the earlier writes, which may need flushes and retention to make room
    truncating, ///< it has the journal and the flusher to itself
  };

  state current() const;
  /// False while a truncation has it.
  bool has_log() const { return current() < state::draining; }
  partition_parts parts() { return {context_, replica_, truncation_, rescan_, leader_, features_}; }
  bool is_same_part(const partition_role& role) const;
  void prepare_to_lead();
  void review_features();
  void leave_role();
  void on_truncation(log_truncation::progress progress);
  template <class Message>
  void tell_repair(void (segment_repair::*handler)(const Message&), const Message& message) {
    (repair_.*handler)(message);
    repair_.advance();
  }
  void write_out();
  void account_for_memory();
  void clear_leader_metrics() const;
  offset_lookup lookup() const { return {context_, replica_, leader_ ? &leader_->core() : nullptr}; }
  const storage::partition_log& log() const { return replica_.log(); }

  // Each component refers only to those above it.
  partition_context context_;
  local_replica replica_{context_};
  consumer_reads reads_{context_, replica_};
  segment_repair repair_{context_, replica_};
  log_truncation truncation_{context_, replica_, repair_};
  append_forwarder forwarder_{context_};
  transaction_rescan rescan_{context_, replica_};
  partition_features features_; ///< they also reach the leader
  /// At most one role is set, and none while the partition has no leader.
  std::optional<leader_role> leader_;
  std::optional<follower_role> follower_;

  std::optional<partition_role> next_role_; ///< once the log has been cut
  std::uint64_t rounds_ = 0;                ///< of fetches, in all roles
  bool resumes_ = false;                    ///< who led before in this life may have left proposals
  bool is_preparing_ = false;
};

partition_internal::behavior_type partition(partition_internal::stateful_pointer<partition_state> self,
                                            partition_environment environment, std::shared_ptr<partition_start> from);

/// The same actor, which handles small requests on the network thread that has read them.
partition_internal spawn_partition(caf::actor_system& system, partition_environment environment,
                                   std::shared_ptr<partition_start> from);

} // namespace troupe
