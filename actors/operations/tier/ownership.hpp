// Lets restored topics delete their source's objects.
#pragma once

#include "actors/operations/tier/upkeep.hpp"

namespace troupe::operations {

constexpr std::int64_t source_silence_minutes = 15;

struct ownership_plan {
  std::string source{}; ///< the cluster whose objects will be deleted; empty if there is none
  std::map<std::string, std::set<std::string>> accepted{}; ///< by topic, the folders that it will own
  std::vector<std::string> refusals{};
};

struct ownership_choices {
  std::string source;     ///< a cluster's id; may be empty if the chosen topics are all from one cluster
  bool is_forced = false; ///< accepts that cluster although it has not been silent for long enough
};

/// A plan covers the objects of one cluster. Error invalid_argument if it is unclear which one is meant.
result<ownership_plan> plan_ownership(const upkeep& run, const ownership_choices& choices);
result<void> take_ownership(admin_client& admin, const std::string& topic);

} // namespace troupe::operations
