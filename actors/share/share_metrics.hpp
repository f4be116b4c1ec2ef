// The metrics of a node's share-partitions.
#pragma once

#include "runtime/metrics/registry.hpp"

#include <array>

namespace troupe {

namespace share {
struct delivery_counts;
}

class share_metrics {
public:
  void add(const share::delivery_counts& counts);
  void collect(metrics::sink& to) const;

  metrics::gauge partitions;
  metrics::gauge sessions;
  metrics::counter dead_letter_failures;

private:
  std::array<metrics::counter, 8> records_;
};

} // namespace troupe
