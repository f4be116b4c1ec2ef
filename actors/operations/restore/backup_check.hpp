// Reads the backups of compacted topics as the brokers will, so that a restore knows of damage before it acts.
#pragma once

#include "actors/operations/restore/restore_plan.hpp"
#include "actors/operations/tier/backup_reader.hpp"

namespace troupe::operations {

/// Shortens each damaged partition to the records before the damage. Skips the manifests in `intact`, and adds to them.
result<damaged_backups> check_backups(const backup_reader& reader, backup& source, std::set<std::string>& intact);

} // namespace troupe::operations
