// The network between two clusters, and the faults that only a link meets.
#pragma once

#include "tests/simulation/cluster/stage.hpp"
#include "tests/simulation/links/link_checker.hpp"

namespace troupe::simulation::cluster {

class link_faults {
public:
  /// Leads each link to the running cluster that has its address.
  link_faults(const link_plan& drawn, stage& on);

  /// Called after every event, since an actor can be found only while it has a job.
  void after_turn();
  void set_active(bool is_active);
  /// Crashes a node of the mirror cluster as soon as the link's promotion reaches the step.
  void arm(link_checker& link, const promotion_crash& crash);
  bool is_armed() const { return promoting_ != nullptr; }

  /// When bytes that are sent now arrive, in microseconds of virtual time.
  std::int64_t arrival_us(node_id broker);

private:
  const member& broker_at(std::uint16_t port) const;
  void strike();
  void kill_doomed_actor();
  std::optional<place> partition_at_step() const;
  void crash_if_due();

  const link_plan& plan_;
  stage& stage_;

  random_source random_;
  bool is_active_ = true;
  std::int64_t strike_at_ms_ = 0;
  std::map<node_id, std::int64_t> silent_until_ms_; ///< of brokers, for the other cluster
  std::vector<caf::actor_addr> connections_;
  std::string doomed_; ///< the name of the actor to kill next
  link_checker* promoting_ = nullptr;
  promotion_crash crash_;
};

} // namespace troupe::simulation::cluster
