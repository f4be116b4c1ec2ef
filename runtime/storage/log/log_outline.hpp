// A log's offsets and leader epochs, which are enough to compare it with another.
#pragma once

#include "runtime/storage/log/epoch_cache.hpp"

namespace troupe::storage {

struct log_outline {
  offset start{0};
  offset end{0};
  std::vector<epoch_start> epochs{};

  leader_epoch last_epoch() const { return epoch_cache{epochs}.epoch_at(end - 1); }
};

/// Where the two diverge, or else where the shorter one ends. An unknown epoch matches any other.
offset shared_end(const log_outline& one, const log_outline& other);

} // namespace troupe::storage
