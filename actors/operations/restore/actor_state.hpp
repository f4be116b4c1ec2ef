// An actor's offsets and its changelog are uploaded at different moments. This finds a commit that both have, so that
// no input is missing from the restored state or counted twice.
#pragma once

#include "actors/operations/restore/saved_offsets.hpp"

#include <set>

namespace troupe::operations {

/// Whether the partition has committed records in [from, end).
using record_probe = std::function<result<bool>(const stored_partition&, offset from, offset end)>;

/// Leaves out the records from `end` on. The partition has a manifest.
void shorten_partition(stored_partition& partition, offset end);

/// Shortens each changelog partition to the commit that is restored, if inputs will be read again from there. Returns
/// the groups for which the backup has no such commit.
result<std::set<std::string>> align_changelogs(backup& source, const saved_groups& groups,
                                               const record_probe& has_records);

} // namespace troupe::operations
