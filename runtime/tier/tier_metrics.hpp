// The troupe_tier_* metrics of a broker with an object store.
#pragma once

#include "runtime/tier/tier_board.hpp"

namespace troupe::tier {

/// `now_ms` is on the monotonic clock.
void collect_metrics(const tier_board& board, bool is_store_shared, std::int64_t now_ms, metrics::sink& to);

} // namespace troupe::tier
