// The metrics of a node's transaction coordinators.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/metrics/registry.hpp"

#include <memory>
#include <mutex>
#include <vector>

namespace troupe {

class transaction_metrics {
public:
  struct shard_gauges {
    metrics::gauge ids;
    metrics::gauge open;
    metrics::gauge oldest_start_ms; ///< not positive if none is open
  };

  /// They count as long as the caller holds them.
  std::shared_ptr<shard_gauges> add_shard();
  void collect(metrics::sink& to, timestamp_ms now) const;

  metrics::counter committed;
  metrics::counter aborted;
  metrics::counter timed_out;

private:
  mutable std::mutex mutex_;
  std::vector<std::weak_ptr<shard_gauges>> shards_;
};

} // namespace troupe
