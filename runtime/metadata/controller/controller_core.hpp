// The controller's decisions as a pure state machine.
//
//   decide(command, now) -> records + reply    records go to the metadata log; the reply is parked until they
//                                              are committed
//   replay(records, version)                   what has been committed becomes the image
//
// decide() sees what it decided before, committed or not, so that many commands may be under way at once and
// share one write. Without records the reply may go out at once. When leadership is lost, uncommitted
// decisions are void: answer their callers with not_leader and call abandon(). When it is won, call lead(),
// and then decide what due() says, at next_due_ms() at the latest.
#pragma once

#include "runtime/base/error.hpp"
#include "runtime/base/random.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/metadata/controller/balancer.hpp"
#include "runtime/metadata/controller/broker_watch.hpp"
#include "runtime/metadata/controller/feature_control.hpp"
#include "runtime/metadata/controller/internal_topic_growth.hpp"
#include "runtime/metadata/controller/link_watch.hpp"
#include "runtime/metadata/controller/partition_change.hpp"
#include "runtime/metadata/image.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

namespace troupe::metadata {

struct controller_config {
  std::int32_t default_partitions = 1;
  std::int16_t default_replication_factor = 1;
  /// By default as many as there are brokers, where these are fewer: who joined a cluster does not know how many it
  /// has.
  bool may_have_fewer_replicas = false;
  /// The default rises with the number of registered brokers, up to this.
  std::int16_t default_replication_factor_max = 0;
  topic_defaults defaults;
  node_id self{-1};                       // whose own overrides hold for what new topics are told
  std::uint64_t seed = 1;                 // of topic ids, cluster id and placement: system_seed() outside of tests
  std::int64_t session_timeout_ms = 1500; // a broker that is silent for so long is fenced
  /// Who has come back leads where it is preferred only after that time: until then clients that it had refused may not
  /// try again (librdkafka's reconnect.backoff.max.ms is 10 s).
  std::int64_t settled_after_ms = 10'000;
  bool auto_leader_rebalance_enable = true; // false: only when somebody asks for an election
  internal_topic_factors internal_topics = {};
  std::vector<credential_record> bootstrap_credentials = {}; ///< written if the cluster has never had a user
  /// Checks what the table of broker configs cannot, such as the syntax of addresses. May be null.
  error (*check_broker_config)(const std::string& key, const std::string& value) = nullptr;
  std::int64_t session_timeout_max_ms = 0;                ///< up to which the session timeout adapts; 0: it does not
  std::optional<broker_incarnation> own_incarnation = {}; ///< of a broker in this process
  timestamp_ms started_at{0};                             ///< the wall clock at the start of this process
};

/// What follows from an expired session. Only the first two lead to fencing.
enum class silence_verdict : std::uint8_t {
  dead,
  silent,
  own_broker,         ///< it runs in the controller's process
  last_broker,        ///< no other broker is heard either
  needed,             ///< it is still connected, and partitions would fall below min.insync.replicas
  controller_cut_off, ///< another voter reaches it, and is about to take over
};

constexpr bool leads_to_fencing(silence_verdict verdict) { return verdict <= silence_verdict::silent; }

struct silent_broker {
  node_id node;
  broker_epoch epoch;
  silence_verdict verdict;
};

struct decision {
  std::vector<record> records;          // one batch of the metadata log
  reply answer;                         // to be given once `records` are committed
  std::vector<std::string> deletions{}; // for the node's log: each topic that `records` delete, and why
};

struct balancing_decision {
  std::vector<record> records;   ///< one batch of the metadata log
  std::vector<std::string> news; ///< for the node's log
};

/// New states of partitions, one after the other, that are drafted together: drafting copies a topic.
struct change_round {
  decision& into;
  broker_standing standing;
  std::vector<record> changes = {};
  std::set<topic_partition> changed = {};
};

class controller_core {
public:
  explicit controller_core(controller_config options);

  /// Goes on from a snapshot's image (or an empty one); forgets everything else.
  void restore(image_ptr image);

  /// `now_ms`: a monotonic clock's; only brokers' lives depend on it.
  decision decide(const command& what, std::int64_t now_ms = 0);

  /// This node leads the quorum from now on, and has replayed all that was committed before.
  void lead(std::int64_t now_ms);
  /// A process has ended, as its connections show: it is fenced at once if it is the broker that it was. Nothing: no
  /// process of the node is there.
  void report_dead(node_id node, std::optional<broker_incarnation> incarnation);
  /// Nothing has come from the node since then, also before this node led.
  void report_silent(node_id node, std::int64_t since_ms);
  /// The controller has just not run for that long. The time does not count against any session.
  void report_stall(std::int64_t stall_ms, std::int64_t now_ms) { watch_.report_stall(stall_ms, now_ms); }
  std::int64_t session_timeout_ms(node_id node, std::int64_t now_ms) const { return watch_.timeout_ms(node, now_ms); }
  /// The unfenced brokers whose session has expired.
  std::vector<silent_broker> silent_brokers(std::int64_t now_ms) const;
  /// Brokers that are to step aside for broken links, or to return. Call it several times a second.
  std::vector<report_sickness> network_faults_due(std::int64_t now_ms);
  /// What is to be decided now: fencing of the brokers that are silent.
  std::vector<command> due(std::int64_t now_ms) const;
  /// When due() may have something new to say; nothing: not before a command or replay() changes something. It
  /// stays in the past while a silent broker is spared: ask again several times a second then.
  std::optional<std::int64_t> next_due_ms() const { return watch_.next_deadline_ms(*tentative_); }
  /// Partitions that are to go back to their preferred leaders.
  std::vector<named_partition> elections_due(std::int64_t now_ms) const;
  /// Reassignments that bring internal topics closer to their configured replication factor.
  alter_reassignments growth_due() const { return internal_topic_growth_due(*tentative_, config_.internal_topics); }
  /// Decides the balancer's next step. To be called about once a second.
  balancing_decision balance(std::int64_t now_ms);
  move_status moves(std::int64_t now_ms);

  /// A committed batch. The delta leads from the image before to the image after. Error corrupt: see apply().
  result<metadata_delta> replay(std::span<const record> records, metadata_version version);

  /// Forgets what was decided and not committed: leadership was lost.
  void abandon();

  /// To be told which nodes there are and what they support.
  feature_control& features() { return features_; }

  /// To be told about this node's connections and the voters.
  link_watch& links() { return links_; }

  /// What has been committed.
  const image_ptr& image() const { return committed_; }

private:
  decision on(const form_cluster& what);
  decision on(const register_broker& what);
  decision on(const register_unsynced_broker& what);
  decision admit(const register_broker& what, const std::function<bool(const topic&)>& lost_cache);
  decision on(const fence_broker& what);
  decision on(const unfence_broker& what);
  decision on(const create_topics& what);
  decision on(const delete_topics& what);
  decision on(const create_partitions& what);
  decision on(const alter_configs& what);
  decision on(const allocate_producer_ids& what);
  decision on(const broker_heartbeat& what);
  decision on(const unregister_broker& what);
  decision on(const alter_partition& what);
  decision on(const elect_leaders& what);
  decision on(const alter_reassignments& what);
  decision on(const describe_quorum& what);
  decision on(const change_quorum& what);
  decision on(const report_room& what);
  decision on(const report_sickness& what);
  decision on(const report_links& what);
  decision on(const update_features& what);
  decision on(const report_replicas& what);
  void report_one(node_id node, const report_replicas::item& replica, change_round& round);
  decision on(const alter_security& what);
  decision on(const move_replicas& what);
  decision on(const alter_placement& what);
  decision on(const report_load& what);
  decision on(const describe_moves& what);
  decision on(const commit_tiers& what);
  decision on(const restore_topic& what);
  decision on(const alter_link& what);
  decision on(const sync_link& what);
  decision on(const commit_mirrors& what);
  friend class link_control;
  void bootstrap_users(decision& into);
  void note_cold_start(decision& into);
  void draw_store_writer(decision& into);
  error check_registration(const register_broker& what) const;
  error check_broker(node_id node, broker_epoch epoch) const;
  decision change_fencing(node_id node, broker_epoch epoch, bool fenced);
  void fence(const broker& known, decision& into);
  void unfence(const broker& known, decision& into);
  void begin_shutdown(const broker& known, decision& into);
  bool everybody_knows_shutdown(const broker& known);
  bool others_serve(const broker& known, bool with_room = false) const;
  silence_verdict judge_silence(const broker& known, std::int64_t now_ms) const;
  bool is_needed(const broker& known) const;
  bool is_held_back(const broker& known) const;
  bool is_caught_up(const broker& known, metadata_version version) const;
  alter_partition_reply::item alter_one(const alter_partition::item& wanted, node_id leader, change_round& round);
  error check_in_sync_set(const alter_partition::item& wanted, const partition& known) const;
  error check_alteration(const alter_partition::item& wanted, const partition& known, node_id leader) const;
  error elect_one(const topic& t, std::size_t number, election_kind kind, change_round& round);
  elect_leaders_reply elect_all(election_kind kind, change_round& round);
  void finish(change_round& round);
  void make_room(change_round& round, const topic_partition& tp);
  error check_target(const std::vector<node_id>& target, const partition& known, bool may_change_factor) const;
  /// Without a cause, the assignment is made by hand and pins the partition.
  error reassign_one(const alter_reassignments::item& wanted, bool may_change_factor, std::optional<move_cause> cause,
                     change_round& round);
  alter_reassignments_reply reassign(const alter_reassignments& what, std::optional<move_cause> cause, decision& into);
  replica_rules rules_of(const topic& t) const;
  void settle_after_options(decision& into);
  created_topic create_one(const new_topic& wanted, bool repeated, decision& into);
  /// The only way in which a topic is deleted. `cause` completes "deleted topic T ...".
  error delete_one(const topic& t, const std::string& cause, decision& into);
  error extend_one(const more_partitions& wanted, decision& into);
  error alter_one(const altered_resource& wanted, decision& into);
  error alter_topic(const altered_resource& wanted, decision& into);
  error alter_actor(const altered_resource& wanted, decision& into);
  error alter_broker(const altered_resource& wanted, decision& into);
  error alter_client_metrics(const altered_resource& wanted, decision& into);
  error alter_group(const altered_resource& wanted, decision& into);
  void note(const record& committed, metadata_version version);
  void count_hint(const error& what);
  void draft(decision& into, std::vector<record> more);
  topic_id random_topic_id();

  controller_config config_;
  random_source random_;
  image_ptr committed_;
  image_ptr tentative_;        // committed_ and all that was decided since
  std::size_t hints_left_ = 0; // how many unknown options of this command are answered with a near one
  std::size_t pending_ = 0;    // decisions with records that have not come back through replay()
  std::int64_t now_ms_ = 0;    // of the command that is being decided
  broker_watch watch_;
  link_watch links_{config_.self};
  feature_control features_;
  balancer balancer_{config_.settled_after_ms, config_.auto_leader_rebalance_enable};
  /// Of brokers in the image: the version at which they registered, and at which they began to shut down.
  std::map<node_id, metadata_version> registered_at_;
  struct shutdown {
    metadata_version since;
    std::int64_t waits_until_ms = 0; ///< for others to know of it; 0: its broker has not asked since
  };
  std::map<node_id, shutdown> shutdowns_;
};

} // namespace troupe::metadata
