// The part of plan_restore() that names what the snapshot has and a restore leaves out.
#pragma once

#include "actors/operations/restore/restore_plan.hpp"

namespace troupe::operations {

/// After the topics and the actors. Adds a note for each loss, with the command that makes up for it.
void note_restore_losses(const backup& source, restore_plan& plan);

} // namespace troupe::operations
