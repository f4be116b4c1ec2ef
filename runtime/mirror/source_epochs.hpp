// The source's leader epochs of a mirror's records, whose batches carry local ones. With them the source can tell
// whether its log has diverged from the mirror's (KIP-320).
#pragma once

#include "runtime/metadata/link_state.hpp"

#include <span>

namespace troupe::mirror {

using source_epochs = std::vector<metadata::source_epoch>;

/// Of the record at `at`, which the leader of `local_epoch` has written or is about to; no_leader_epoch if unknown.
leader_epoch source_epoch_at(const source_epochs& known, offset at, leader_epoch local_epoch);

/// Adds what must be committed before batches of these epochs are appended up to `end`. False if nothing is missing.
bool add_epochs(source_epochs& known, std::span<const metadata::source_epoch> appended, offset end);

/// Where a log with these epochs parts from a source whose epochs up to `epoch` end at `source_end`. no_offset if that
/// is before the oldest known one.
offset divergence_point(const source_epochs& known, leader_epoch epoch, offset source_end);

} // namespace troupe::mirror
