// The size of a node's memory budget and its division into pools. See docs/design/memory.md.
#pragma once

#include "runtime/memory/process_limits.hpp"

#include <cstdint>

namespace troupe::memory {

/// What the user has configured; 0 for what the node chooses.
struct memory_settings {
  std::int64_t budget_bytes = 0;
  std::int64_t cache_bytes = 0;
  std::int64_t cleaner_bytes = 0;
  bool has_object_store = false;
};

struct memory_plan {
  std::int64_t budget_bytes = 0;
  const char* source = ""; ///< of the budget, for the log
  std::int64_t request_bytes = 0;
  std::int64_t response_bytes = 0;
  std::int64_t replication_bytes = 0;
  std::int64_t read_bytes = 0;
  std::int64_t cleaner_bytes = 0;
  std::int64_t log_bytes = 0;       ///< cached and unflushed batches together
  std::int64_t cache_bytes = 0;     ///< within log_bytes
  std::int64_t unflushed_bytes = 0; ///< within log_bytes
  std::int64_t upload_bytes = 0;    ///< objects on their way to the object store
  std::int64_t download_bytes = 0;  ///< the cache of what is read from there
  std::int64_t producer_bytes = 0;  ///< the state of idempotent producers; the cache yields to it
};

memory_plan plan_memory(const memory_settings& settings, const process_limits& process);

} // namespace troupe::memory
