// What a seed decides for a whole run: its features, lasting faults and disasters, and the clusters that they need.
#pragma once

#include "tests/simulation/links/link_plan.hpp"

namespace troupe::simulation::cluster {

/// From the command line. What they leave open is drawn.
struct filters {
  std::array<std::optional<bool>, feature_names.size()> features{};
  std::optional<bool> healing;
  std::optional<bool> disasters;
  std::optional<bool> operator_steps;
  std::optional<bool> live_restore;
  bool only = false; ///< what is not asked for is off
  std::string fault; ///< a lasting one
  std::string disaster;
  bool standalone = false;
  int brokers = 0;
  std::int64_t memory_bytes = 0;
  std::int64_t fault_time_s = 60;
};

struct disaster_plan {
  disaster kind = disaster::lost_majority;
  bool strikes_standby = false;
};

struct run_plan {
  plan first;
  plan second{}; ///< with a link; it has no topics of its own
  std::optional<link_plan> link{};
  std::vector<disaster_plan> disasters{};
  bool ends_with_restore = false; ///< into a live cluster
};

run_plan draw_run(std::uint64_t seed, const filters& chosen);

} // namespace troupe::simulation::cluster
