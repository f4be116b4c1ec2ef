// The result of one member's request to one share-partition.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/types.hpp"
#include <troupe/error.hpp>

#include <vector>

namespace troupe::share {

struct acquired_range {
  offset first;
  offset last;
  std::int16_t deliveries = 0; ///< including this one
  std::int32_t postponed = -1; ///< this and the next two are as in client::acquired_record
  std::int64_t failing_ms = 0;
  std::int64_t paused_ms = 0;
  friend bool operator==(const acquired_range&, const acquired_range&) = default;
};

struct outcome {
  errc code = errc::none;          ///< of the fetch
  error acknowledged = {};         ///< none: the acknowledgements are replicated
  std::vector<bytes> batches = {}; ///< whole batches, which may also hold records that were not acquired
  std::vector<acquired_range> acquired = {};
  std::int64_t lock_ms = 0; ///< 0: unknown
};

} // namespace troupe::share
