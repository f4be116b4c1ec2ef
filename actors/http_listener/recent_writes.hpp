// Remembers where the records of recent requests with an Idempotency-Key were written, so that a repeat does not write
// them again. Pure.
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/base/types.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::http_listener {

/// What a request and its repeats share.
struct write_progress {
  explicit write_progress(std::size_t records) : written(records) {}

  std::vector<std::optional<std::pair<partition_id, offset>>> written; ///< nothing: not known to be written
  bool is_in_flight = false;
  std::vector<std::function<void()>> waiting; ///< the repeats that have arrived meanwhile
};

class recent_writes {
public:
  static constexpr std::int64_t retention_ms = 24 * 3'600'000;
  /// About 100,000 requests of one record. Above it, the oldest are forgotten early.
  static constexpr std::size_t limit_bytes = 32 * limits::mib;

  /// Equal digests must imply the same number of records.
  std::shared_ptr<write_progress> find_or_add(const std::string& digest, std::size_t records, std::int64_t now_ms);

private:
  struct entry {
    std::string digest;
    std::int64_t added_ms = 0;
    std::size_t size_bytes = 0;
  };

  std::map<std::string, std::shared_ptr<write_progress>> by_digest_;
  std::deque<entry> by_age_;
  std::size_t size_bytes_ = 0;
};

} // namespace troupe::http_listener
