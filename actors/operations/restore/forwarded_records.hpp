// An actor's offsets and its repartition topic are uploaded at different moments. The backup of that topic can have
// records that the restored actor will forward again, and would then handle twice.
#pragma once

#include "actors/operations/restore/saved_offsets.hpp"

#include <functional>

namespace troupe::operations {

using batch_callback = std::function<result<void>(const record::batch_view&)>;
/// Visits the partition's committed batches from that offset on.
using batch_scan = std::function<result<void>(const stored_partition&, offset from, const batch_callback&)>;

/// Shortens each partition of a repartition topic to just before the first record that will be forwarded again.
result<void> drop_repeated_forwards(backup& source, const saved_groups& groups, const batch_scan& scan);

} // namespace troupe::operations
