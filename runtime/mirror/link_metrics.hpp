// The Prometheus metrics of cluster links.
#pragma once

#include "runtime/metrics/registry.hpp"
#include "runtime/mirror/link_board.hpp"

namespace troupe::mirror {

/// Of the mirror partitions that `self` leads and the links that it coordinates. Nothing if the cluster has no link.
void collect_link_metrics(const link_board& board, node_id self, std::int64_t now_ms, metrics::sink& to);

} // namespace troupe::mirror
