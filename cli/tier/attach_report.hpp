// The plan of `troupe tier attach`, for people and as JSON.
#pragma once

#include "cli/common/json.hpp"
#include "cli/tier/attach_plan.hpp"
#include "cli/tier/newer_metadata.hpp"

namespace troupe::command {

struct attachment_plan {
  live_store cluster;
  std::uint64_t highest_generation = 0;
  std::vector<partition_choice> partitions{};
  newer_metadata newer{};

  bool needs_choice() const;
  std::vector<std::string> blockers() const;
};

std::string attachment_text(const attachment_plan& plan, kept_history keep);
json attachment_json(const attachment_plan& plan);

} // namespace troupe::command
