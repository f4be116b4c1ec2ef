// The store's group offsets may count records that the cluster does not take. Such offsets must go back, or their
// groups would skip new records. The offsets of the disks wait in the store meanwhile, so that an interruption loses
// nothing.
#pragma once

#include "actors/operations/number_text.hpp"
#include "actors/operations/tier/upkeep.hpp"

namespace troupe::operations {

/// Before the store's offsets are taken. Keeps what an earlier run has saved.
result<void> save_group_offsets(const upkeep& run, const live_store& cluster, progress_sink& shown);
/// Does nothing unless offsets are saved. Returns how many it has moved.
result<std::size_t> rewind_group_offsets(const upkeep& run, const live_store& cluster);

} // namespace troupe::operations
