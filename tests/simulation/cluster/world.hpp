// One run: the workloads live through faults, operator steps and disasters, and then everything is audited.
#pragma once

#include "tests/simulation/cluster/operator_steps.hpp"
#include "tests/simulation/cluster/workloads.hpp"
#include "tests/simulation/links/link_run.hpp"

#include <deque>

namespace troupe::simulation::cluster {

class world {
public:
  /// `messages`: the history shows what nodes say to each other, too.
  world(run_plan drawn, bool verbose, bool messages);

  run_result run();

private:
  /// Under passing faults.
  void live(std::int64_t time_ms);
  void live_through(const disaster_plan& disaster, std::int64_t time_ms);
  void live_through_lasting_faults();
  void dismiss_clone();
  void audit_conservation();

  // These outlive the driver, whose clients and callbacks refer to them.
  std::deque<workloads> workloads_; ///< a disaster starts new ones
  std::optional<linked_clusters> link_;
  driver driver_;
  operator_steps operator_{driver_};
  site* clone_ = nullptr;
  std::int64_t census_at_ms_ = 0;
};

} // namespace troupe::simulation::cluster
