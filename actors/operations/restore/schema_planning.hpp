// The part of plan_restore() that keeps records and their schemas together.
#pragma once

#include "actors/operations/restore/restore_plan.hpp"

namespace troupe::operations {

/// After the topics. Names the schemas that are lost, and blocks records that could decode with the wrong ones.
void plan_restored_schemas(const restore_source& source, const std::optional<restore_target>& target,
                           restore_plan& plan);

} // namespace troupe::operations
