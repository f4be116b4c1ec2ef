// Lets restored topics delete their source's objects.
#pragma once

#include "actors/operations/tier/upkeep.hpp"

namespace troupe::operations {

constexpr std::int64_t source_silence_minutes = 15;

struct ownership_plan {
  std::map<std::string, std::set<std::string>> accepted{}; ///< by topic, the folders that it will own
  std::vector<std::string> refusals{};
};

/// `is_forced`: accepts a source that has not been silent for long enough.
result<ownership_plan> plan_ownership(const upkeep& run, bool is_forced);
result<void> take_ownership(admin_client& admin, const std::string& topic);

} // namespace troupe::operations
