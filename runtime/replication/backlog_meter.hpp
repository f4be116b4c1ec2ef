// Tells how much of what a new replica fetches is backlog. A throttle that counts only that part lets the replica
// catch up however fast the partition is written.
#pragma once

#include "runtime/base/types.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace troupe::replication {

class backlog_meter {
public:
  /// Of a response with the offsets [from, end): its bytes, less a share for the offsets committed since the first one.
  std::size_t backlog_bytes(offset from, offset end, offset high_watermark, std::size_t size_bytes) {
    auto committed = high_watermark.value();
    credit_ += std::max<std::int64_t>(committed - committed_.value_or(committed), 0);
    committed_ = committed;
    auto count = std::max<std::int64_t>(end.value() - from.value(), 1);
    auto free = std::min(credit_, count);
    credit_ -= free;
    return static_cast<std::size_t>(static_cast<double>(size_bytes) * static_cast<double>(count - free)
                                    / static_cast<double>(count));
  }

private:
  std::optional<std::int64_t> committed_;
  std::int64_t credit_ = 0; ///< offsets
};

} // namespace troupe::replication
