// Drives the consensus core: detached, persists what the core wants persisted BEFORE anything that depends on
// it goes out. If its log cannot be written, it ends with an error, and the node with it.
//
// With a peer gate it talks to the other voters and observers; without one it is alone, and no time passes for it.
#pragma once

#include "actors/controller/raft_messages.hpp"
#include "actors/controller/raft_storage.hpp"
#include "actors/interface/connected_peers.hpp"
#include "runtime/base/random.hpp"

#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <optional>

namespace troupe {

class raft_driver_state {
public:
  static inline const char* name = "raft_driver";

  explicit raft_driver_state(raft_driver_actor::pointer self) : self_(self) {}

  void start(raft_start from, peer_gate_actor gate);
  void listen(const raft_listener& message);
  void propose(raft_proposal& message);
  void compact(const snapshot_taken& message);
  void subscribe(const quorum_subscription& message);
  void change(const quorum_change& message);
  void describe(const quorum_question& message);
  void hand_over_leadership(node_id to = raft::no_node);
  void replace_voters(const replace_lost_voters& message);
  void confirm_cluster() { core_->confirm_new_group(); }
  void on_peer(const peer_received& message);
  void on_peer_status(const peer_status& status);
  void campaign();
  void tick();
  void run();
  void seal_when_idle();
  void stop(const caf::error& reason);

private:
  void arm();
  std::chrono::milliseconds campaign_wait();
  void expect_idleness();
  void wait_for_room(const error& why, bool is_known);
  result<void> seal();
  result<void> save(const raft::hard_state& state);
  result<void> persist(const raft::ready& work);
  void send_all(const std::vector<raft::message>& messages);
  void hand_over(raft::ready& work);
  void pass_on(std::vector<raft::entry> committed);
  void end_turn_before_others(raft::ready& work);
  void answer_changes(const raft::ready& work);
  quorum_leader who_leads() const;
  void tell_subscribers();
  void announce_leadership();
  void exchange_profiles(const peer_status& status);
  void watch_quorum();
  void watch_own_seat();
  int elapsed_since(int ticks) const;
  void die(const error& why);

  raft_driver_actor::pointer self_;
  std::unique_ptr<storage::durable_log> log_;
  std::optional<raft::raft_core> core_;
  raft::term lost_commit_term_; ///< of the last leader that was reported to lack committed entries
  peer_gate_actor gate_;        ///< null: alone
  std::shared_ptr<quorum_metrics> monitor_;
  node_id node_;
  random_source random_{0};
  connected_peers peers_;
  std::optional<std::string> voter_rack_;
  raft::voter_replacement replacement_;
  std::function<void(const std::string&)> warn_;
  std::int64_t seatless_ticks_ = 0;
  std::int64_t ticks_ = 0;
  std::deque<caf::actor_clock::time_point> ticked_at_; ///< the last few, newest first
  std::int64_t led_at_ticks_ = 0;                      ///< when this node last knew a leader
  std::string problem_;                                ///< see quorum_leader
  std::vector<quorum_subscriber> subscribers_;
  raft::disk_id disk_;
  raft::snapshot newest_;
  raft::hard_state saved_;             ///< what is on disk
  std::optional<raft::ready> unsaved_; ///< what the disk had no room for
  bool awaited_vote_ = false;          ///< as the subscribers were told
  bool announced_ = false;             ///< that this node leads, to the controller
  std::uint64_t turn_ = 0;             ///< see raft_leadership
  raft::term turn_term_;               ///< in which it was announced
  raft::term leading_since_;           ///< the term whose first entry is awaited before leadership is announced
  struct parked_change {
    raft::position at;
    quorum_change asked;
  };
  std::vector<parked_change> changes_; ///< of the members, not committed yet
  raft::position handed_over_;         ///< the last entry that the controller was given
  controller_internal controller_;
  bool armed_ = false;
  bool appended_ = false; ///< since the last look whether nothing happens
  bool idle_check_armed_ = false;
};

raft_driver_actor::behavior_type raft_driver(raft_driver_actor::stateful_pointer<raft_driver_state> self,
                                             std::shared_ptr<raft_start> from, peer_gate_actor gate);

} // namespace troupe
