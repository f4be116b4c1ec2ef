// Troupe's extensions of the reassignment APIs: drains, pins and the progress of moves.
#pragma once

#include "actors/kafka/server/operation.hpp"
#include "runtime/wire/partition_reassignments.hpp"

namespace troupe::kafka {

/// For a request with alters_placement().
operation_ptr alter_placement(const operation_context& context,
                              const wire::alter_partition_reassignments_request& request);

/// For a request with include_progress.
operation_ptr report_moves(const operation_context& context, std::int32_t timeout_ms);

} // namespace troupe::kafka
