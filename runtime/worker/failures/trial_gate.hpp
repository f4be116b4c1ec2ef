// Lets one trial run at a time in the whole cluster, and only where a crash leaves the other nodes up. A trial is work
// that has crashed a process before.
//
// The nodes announce their claims in their reports. A node enters after it has announced `waiting` for trial_settle_ms,
// if no other node is holding and none with a lower id is waiting. The lock is advisory: across a network partition it
// may admit two trials, which risks a crash and no data. Thread-safe; time is an argument.
//
// Nodes that crash at the same time also end in turn: each announces `holding`, and the lowest id goes first.
#pragma once

#include "runtime/worker/placement/report.hpp"

#include <atomic>
#include <memory>
#include <set>

namespace troupe::worker {

/// Several report intervals.
constexpr std::int64_t trial_settle_ms = 1'000;
/// How long a trial whose handler may be innocent waits for a node that is down.
constexpr std::int64_t presumed_trial_patience_ms = 30'000;
/// For a crashed node to hear of others that have crashed with it.
constexpr std::int64_t crash_settle_ms = 500;
constexpr std::size_t crashed_records_max = 64;

class trial_gate {
public:
  /// A place in the queue. Destroying it leaves the gate.
  struct ticket {
    std::int64_t since_ms = 0;
    bool is_certain = false; ///< it waits for a node that is down without a deadline
    std::optional<std::int64_t> announced_ms{};
    bool has_entered = false;
  };

  struct surroundings {
    std::int32_t here = 0;
    std::map<std::int32_t, trial_claim> claims{}; ///< of the other nodes
    std::vector<std::int32_t> down{};             ///< nodes that must be up before this one may crash
  };

  /// Without peers, nothing has to be announced.
  explicit trial_gate(bool has_peers = false) : has_peers_(has_peers) {}

  std::shared_ptr<ticket> queue(bool is_certain, std::int64_t now_ms);
  /// Enters if it may. The error's detail says what the trial waits for; busy passes by itself.
  result<void> enter(ticket& which, std::int64_t now_ms);
  /// Takes what the other nodes report, and returns the claim to announce.
  trial_claim update(const surroundings& around, std::int64_t now_ms);

  /// This process is about to end, so no trial may start anywhere until it has. The gate keeps `delay` until it is this
  /// node's turn to end.
  void note_crash(std::shared_ptr<const void> delay, std::optional<crashed_record> in_queue = {});
  /// Keeps the latest crashed_records_max.
  void remember(const std::vector<crashed_record>& records);
  std::vector<crashed_record> crashed() const;
  bool has_crashed(const std::string& actor, const record_id& record) const;

private:
  bool is_safe(const ticket& which, std::int64_t now_ms) const;
  void end_in_turn(const surroundings& around, std::int64_t now_ms);
  /// The one that has entered, or else the oldest that is safe.
  std::shared_ptr<ticket> first_ticket(std::int64_t now_ms);

  const bool has_peers_;
  mutable std::mutex mutex_;
  std::vector<std::weak_ptr<ticket>> tickets_;
  std::vector<std::int32_t> down_;
  std::set<crashed_record> crashed_;
  std::atomic<bool> has_crashed_records_{false};
  std::int64_t updated_ms_ = 0;
  std::shared_ptr<const void> end_delay_;
  std::optional<std::int64_t> may_end_since_ms_;
  bool is_peer_first_ = false;
  bool is_dying_ = false;
};

} // namespace troupe::worker
