// Prepares the batches of another cluster's backup for this cluster's log.
#pragma once

#include "runtime/record/batch_view.hpp"

namespace troupe::tier {

/// Moves an id out of the range that clusters allocate from. Otherwise a producer of this cluster that has the same id
/// would be judged by the other one's sequence numbers.
producer_id restored_producer(producer_id id);

/// A copy of the batch with restored_producer().
bytes restored_batch(const record::batch_view& batch);

} // namespace troupe::tier
