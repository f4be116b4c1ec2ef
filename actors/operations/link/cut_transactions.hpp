// Finds the transactions that a truncation cuts in two. Their earlier records stay in the log, but lose their marker.
#pragma once

#include "actors/operations/link/log_reader.hpp"

namespace troupe::operations {

/// The batches before `cut`, in order, of the transactions that go on after it and were not aborted. It reads the log
/// from `cut` to its end, and backwards only as far as those transactions may reach.
result<std::vector<transactional_batch>> batches_before_cut(log_reader& log, offset cut);

} // namespace troupe::operations
