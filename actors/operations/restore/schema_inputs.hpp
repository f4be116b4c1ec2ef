// Reads the schemas of a restore's source and target, and finds the ids that the stored records name.
#pragma once

#include "actors/operations/restore/restore_plan.hpp"
#include "actors/operations/tier/backup_reader.hpp"

#include <troupe/admin.hpp>

namespace troupe::operations {

/// Nothing if the source has no _schemas. Of the other topics it reads only the newest records.
result<std::optional<source_schemas>> read_source_schemas(const backup_reader& reader, const backup& source);

/// Error not_found: the cluster has no _schemas.
result<registry::registry_state> read_target_schemas(admin_client& admin);

} // namespace troupe::operations
