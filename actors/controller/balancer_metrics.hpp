// The balancer's state and the moves in progress, on the active controller.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/metrics/registry.hpp"

#include <mutex>
#include <optional>
#include <span>

namespace troupe {

/// The controller updates it; any thread may collect.
class balancer_metrics {
public:
  /// `decided`: the records of the balancer's last step.
  void update(metadata::move_status status, const metadata::metadata_image& image,
              std::span<const metadata::record> decided);
  /// This node is no longer the active controller.
  void resign();
  void collect(metrics::sink& to) const;

private:
  mutable std::mutex mutex_;
  std::optional<metadata::move_status> status_;
  std::size_t drained_ = 0;
  std::map<metadata::move_cause, std::uint64_t> started_;
};

} // namespace troupe
