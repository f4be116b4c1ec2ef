// Decides on the leader which spare node takes the seat of a voter that has been absent for too long.
#pragma once

#include "runtime/raft/core.hpp"

#include <map>
#include <set>
#include <string>

namespace troupe::raft {

struct voter_swap {
  node_id lost = no_node;
  node_id spare = no_node;

  friend bool operator==(const voter_swap&, const voter_swap&) = default;
};

struct replacement_policy {
  std::int64_t after_ticks = 0;
  std::set<node_id> unfit{};              ///< drained, sick or stopping
  std::map<node_id, std::string> racks{}; ///< of the registered brokers, which may be offline
};

class voter_replacement {
public:
  /// A process has connected. It is no spare until it sends its profile.
  void met(node_id node) { willing_.erase(node); }
  /// The node's roles allow it to vote. An empty rack is none.
  void hear_profile(node_id node, std::string rack);

  /// Call regularly on the leader of `current`, with raft_core::members() and others(). Absences count from the first
  /// call in a term, and start again if the calls have paused.
  ///
  /// The spare is a caught-up observer in the rack with the fewest seats. It is not chosen if that would give its rack
  /// a majority that it did not have: the quorum would then stay exposed to that rack after the lost node returns.
  std::optional<voter_swap> decide(node_id self, term current, const membership& members,
                                   const std::vector<member_progress>& others, const replacement_policy& policy,
                                   std::int64_t now_ticks);

  /// A node that the leader has heard so recently is present.
  static constexpr int present_ticks = 10;
  static constexpr std::int64_t pause_ticks = 200;

private:
  std::string rack_of(node_id node, const replacement_policy& policy) const;
  node_id spare_for(node_id lost, const std::vector<node_id>& seats, const std::vector<member_progress>& others,
                    const replacement_policy& policy) const;

  std::set<node_id> willing_;
  std::map<node_id, std::string> racks_;
  std::map<node_id, std::int64_t> absent_since_;
  term term_;
  std::int64_t decided_at_ticks_ = 0;
};

} // namespace troupe::raft
