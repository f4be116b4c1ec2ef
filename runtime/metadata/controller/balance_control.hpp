// The commands that concern where replicas are: reassignments, drains, pins, load reports and the progress of moves.
#pragma once

#include "runtime/metadata/controller/balancer.hpp"
#include "runtime/metadata/controller/draft.hpp"

namespace troupe::metadata {

class balance_control : public subject_control {
public:
  balance_control(draft& into, balancer& of) : subject_control(into), balancer_(of) {}

  alter_reassignments_reply decide(const alter_reassignments& what);
  alter_reassignments_reply decide(const move_replicas& what);
  alter_placement_reply decide(const alter_placement& what);
  fencing_reply decide(const report_load& what);
  fencing_reply decide(const report_directory_load& what);
  fencing_reply decide(const report_cordon& what);
  describe_moves_reply decide(const describe_moves& what);

  /// Decides the balancer's next step, and returns the lines for the node's log.
  std::vector<std::string> advance();

private:
  error check_target(const std::vector<node_id>& target, const partition& known, bool may_change_factor) const;
  /// Without a cause, the assignment is made by hand and pins the partition.
  error reassign_one(const alter_reassignments::item& wanted, bool may_change_factor, std::optional<move_cause> cause,
                     partition_round& round);
  alter_reassignments_reply reassign(const alter_reassignments& what, std::optional<move_cause> cause);
  error change_placement(const alter_placement& what);

  balancer& balancer_;
};

} // namespace troupe::metadata
