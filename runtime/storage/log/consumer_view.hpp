// Which stored batches a consumer sees. Compaction leaves empty batches where Kafka leaves gaps, and several clients
// fail or stall on a batch that has no record for them.
#pragma once

#include "runtime/record/batch_view.hpp"

namespace troupe::storage {

/// Whether a fetch of [from, limit) leaves out this batch, because it has no record at or after `from`. Such a batch is
/// served only when nothing else takes the consumer to `limit`: it ends there and `is_first` in the response.
bool is_hidden_from_consumer(const record::batch_view& batch, offset from, offset limit, bool is_first);

} // namespace troupe::storage
