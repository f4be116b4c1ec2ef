// Chooses between the history of the disks and that of the object store.
#pragma once

#include "actors/operations/number_text.hpp"
#include "actors/operations/tier/attach_plan.hpp"
#include "actors/operations/tier/newer_metadata.hpp"

namespace troupe::operations {

struct attachment_plan {
  live_store cluster;
  std::uint64_t highest_generation = 0;
  std::vector<partition_choice> partitions{};
  newer_metadata newer{};
  std::set<metadata::writer_token> writers{}; ///< of the claims and heads that it has seen

  bool needs_choice() const;
  std::vector<std::string> blockers() const;
};

struct attachment_outcome {
  std::size_t rewound_offsets = 0;
  bool is_attached = false; ///< otherwise some topics are still undecided
};

result<attachment_plan> plan_attachment(const upkeep& run);
/// The cluster is attached last, so a new plan continues after an interruption.
result<attachment_outcome> attach(const upkeep& run, const attachment_plan& plan, progress_sink& shown);

} // namespace troupe::operations
