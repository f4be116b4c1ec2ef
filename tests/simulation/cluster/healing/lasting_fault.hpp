// A fault that does not go away by itself, and what the cluster must do about it without an operator.
#pragma once

#include "tests/simulation/cluster/faults.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::simulation::cluster {

class driver;
class site;

/// The parts of the world that a lasting fault works with.
struct healing_parts {
  driver& runs;
  site& at;
  world_parts world;
  faults& nodes;
  simulated::simulated_network& network;
  blocking_jobs& blocking;
  const quorum_leader& quorum;
  std::vector<std::unique_ptr<client>>& clients;
  random_source& random;
  /// Runs one event. Returns the node whose job it was, if any.
  std::function<std::optional<int>()> turn;

  /// Runs until `missing` returns nothing. Fails the run with what it returned if that takes longer than the limit,
  /// plus the time that the throttle needs for the partitions that have been moving until then.
  void run_until(const std::string& goal, std::int64_t limit_ms, const std::function<std::string()>& missing) const;
  void run_for(std::int64_t ms) const;
};

class lasting_fault {
public:
  explicit lasting_fault(const healing_parts& parts) : parts_(parts) {}
  virtual ~lasting_fault() = default;

  /// Injects the fault into a whole cluster, and returns what clients may notice of it.
  virtual fault_began begin() = 0;
  /// Called after each event with the node whose job it was.
  virtual void after_turn(std::optional<int>) {}
  /// What the cluster has yet to do about the fault; empty once it has.
  virtual std::string missing() { return {}; }
  /// How long that may take.
  virtual std::int64_t reaction_max_ms() const { return 15'000; }
  /// Ends the fault, unless it is permanent.
  virtual void end() {}

protected:
  member& node(int place) const { return *parts_.world.nodes[static_cast<std::size_t>(place)]; }
  std::int64_t now_ms() const { return parts_.world.clock.ms(); }
  std::int64_t between(std::int64_t least, std::int64_t most) const;
  const metadata::metadata_image& image() const { return *parts_.nodes.newest(); }
  /// The places of the running nodes.
  std::vector<int> running(bool only_brokers) const;
  int active_controller() const;
  /// A running node; the active controller in about half of the runs.
  int draw_victim(bool only_brokers) const;
  int draw_voter() const;
  void note(int place, const std::string& what) const;
  /// Empty if the node leads no partition.
  std::string still_leads(int place) const;

  const healing_parts& parts_;
};

using lasting_fault_ptr = std::unique_ptr<lasting_fault>;

/// What a fault needs in the plan, and how it is made.
struct lasting_fault_kind {
  const char* name;
  int brokers_min;
  lasting_fault_ptr (*make)(const healing_parts&);
  void (*prepare)(plan&, random_source&) = nullptr;
  feature_set needs{};
  feature_set excludes{};
  bool stands_alone = false; ///< no other fault may strike meanwhile
};

template <class Fault>
lasting_fault_ptr make_fault(const healing_parts& parts) {
  return std::make_unique<Fault>(parts);
}

std::vector<lasting_fault_kind> sick_node_faults();
std::vector<lasting_fault_kind> changing_node_faults();
std::vector<lasting_fault_kind> damaged_data_faults();

std::vector<std::string> lasting_fault_names();
/// One or two. Without a `fault`, consecutive seeds take the first in turn, but none that excludes a wanted feature.
std::vector<lasting_fault_kind> draw_lasting_faults(std::uint64_t seed, const std::string& fault, bool only_one,
                                                    const feature_set& wanted, random_source& random);
/// For those that the plan names, once it has its topics. `alone`: no passing fault strikes meanwhile.
void plan_lasting_faults(plan& drawn, bool alone, random_source& random);
lasting_fault_kind fault_kind(const std::string& name);
/// Whether it ends when the node is well again, and leaves all data where they are.
bool is_sickness(const std::string& fault);

} // namespace troupe::simulation::cluster
