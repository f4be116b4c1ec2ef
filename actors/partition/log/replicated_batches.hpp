// Batches as another replica sends them, for replication or repair.
#pragma once

#include "runtime/replication/follower_core.hpp"
#include "runtime/storage/log/log_types.hpp"

#include <optional>
#include <vector>

namespace troupe {

/// Nothing unless `body` is exactly `count` batches with valid checksums. The batches share its memory.
std::optional<std::vector<storage::tail_batch>> split_replicated(const bytes& body, std::uint32_t count);

std::vector<replication::batch_extent> extents_of(const std::vector<storage::tail_batch>& batches);
/// One empty batch may stand for all that compaction has removed, below `log_end` and above it. Keeps the part above.
void take_rest_of_empty(std::vector<storage::tail_batch>& batches, offset log_end);

} // namespace troupe
