// The controller: decides about topics, brokers and producer ids while this node leads the metadata quorum, replays
// what the quorum has committed, and hands every new image to the metadata cache.
#pragma once

#include "actors/controller/balancer_metrics.hpp"
#include "actors/controller/raft_messages.hpp"
#include "actors/controller/session_monitor.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/metadata/controller/controller_core.hpp"

#include <deque>
#include <map>

namespace troupe {

struct controller_settings {
  metadata::controller_config config;
  raft_driver_actor raft;
  metadata_cache_actor cache;
  const clock_port* clock = nullptr; ///< outlives the actor
  /// Whether brokers have to say that they live: not where the only one is in this process.
  bool watches_brokers = false;
  std::shared_ptr<session_monitor> monitor = std::make_shared<session_monitor>();
  std::shared_ptr<balancer_metrics> balancing = std::make_shared<balancer_metrics>();
};

class controller_state {
public:
  static inline const char* name = "controller";

  explicit controller_state(controller_internal::pointer self) : self_(self) {}

  void start(controller_settings settings);
  void decide(controller_request& request);
  void restore(const raft_snapshot& message);
  void replay(const raft_committed& message);
  void lead(const raft_leadership& message);
  void on_process_ended(const process_ended& message);
  void on_heard(const node_heard& message);
  void on_watch_due();
  void on_election_due();

private:
  struct parked_reply {
    bool has_entry = true; ///< false: it changes nothing itself, but may tell of changes that are not committed yet
    controller_client reply_to; ///< null: nobody asked
    controller_reply reply;
    std::vector<std::string> deletions{}; ///< logged once they are committed
  };

  void replay(const raft::entry& entry);
  bool accept_levels();
  void release_replies();
  void refuse_parked(errc why);
  void take_snapshot_if_due();
  void decide_what_is_due();
  void discount_stall();
  void check_network();
  void decide_unasked(const metadata::command& what);
  void propose_unasked(const std::vector<metadata::record>& records);
  void balance();
  void arm_watch();
  void arm_election();
  void replace_voters();
  std::int64_t now_ms() const { return settings_.clock->monotonic_ns() / ns_per_ms; }
  void halt_at(const raft::entry& entry, const error& why);
  void die(const error& why);

  controller_internal::pointer self_;
  controller_settings settings_;
  std::optional<metadata::controller_core> core_;
  /// Replies to decisions that are not committed yet, in the order of their proposals.
  std::deque<parked_reply> parked_;
  std::vector<controller_request> early_; ///< before the first word about leadership
  raft::position applied_;
  std::size_t replayed_bytes_ = 0; ///< since the last snapshot
  std::size_t snapshot_bytes_ = 0; ///< of that one
  bool leading_ = false;
  std::uint64_t turn_ = 0; ///< see raft_leadership
  bool told_ = false;
  bool failed_ = false; ///< nothing more is replayed
  /// The last process of each node that was seen to end; nothing: whichever there was before this node's time.
  std::map<node_id, std::optional<metadata::broker_incarnation>> ended_;
  std::map<node_id, std::int64_t> silent_since_ms_; ///< nodes whose connection was lost
  deadline_timer watch_timer_{self_, [this] { on_watch_due(); }, [this] { return now_ms(); }};
  deadline_timer halt_timer_{self_, [this] { self_->quit(caf::exit_reason::unhandled_exception); },
                             [this] { return now_ms(); }};
  std::int64_t pulse_due_ms_ = 0;  ///< how much later the watch timer gets its turn is a stall
  std::int64_t discounted_ms_ = 0; ///< until when stalls are accounted for
  std::int64_t judged_ms_ = 0;     ///< when expired sessions were last looked at
  bool election_armed_ = false;
};

controller_internal::behavior_type controller(controller_internal::stateful_pointer<controller_state> self,
                                              controller_settings settings);

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::controller_settings)
