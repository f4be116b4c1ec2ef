// Changes of in-sync replicas and leaders. Each is counted by the partition's new leader, so nodes can be summed.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/metrics/registry.hpp"

namespace troupe::monitoring {

/// Thread-safe.
class isr_metrics {
public:
  /// Counts what `delta` changed in the partitions that `self` leads afterwards.
  void count(node_id self, const metadata::metadata_image& before, const metadata::metadata_image& after,
             const metadata::metadata_delta& delta);
  void count(const metadata::partition& before, const metadata::partition& after);
  void collect(metrics::sink& to) const;

private:
  metrics::counter shrinks_;
  metrics::counter expands_;
  metrics::counter leader_changes_;
};

} // namespace troupe::monitoring
