// Decides what a restore does with the actors of the backup and of the target. No I/O.
#pragma once

#include "actors/operations/restore/restore_plan.hpp"

namespace troupe::operations {

/// For a paused actor whose offsets may not match its state.
std::string unmatched_offsets_advice(const std::string& actor);

/// After the topics and the groups. `has_all_offsets`: no partition of the group offsets is damaged.
void plan_restored_actors(const restore_source& source, const std::optional<restore_target>& target,
                          bool has_all_offsets, restore_plan& plan);

} // namespace troupe::operations
