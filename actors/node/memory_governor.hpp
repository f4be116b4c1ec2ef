// Applies memory::resident_control to the process. Only for a node that owns its process: the resident set of an
// embedded node includes its application.
#pragma once

#include "actors/node/node_memory.hpp"
#include "runtime/memory/resident_control.hpp"

namespace troupe {

class memory_governor {
public:
  /// Also configures the allocator.
  explicit memory_governor(std::shared_ptr<node_memory> pools);

  /// Returns the milliseconds until the next call is due.
  std::int64_t tick(std::int64_t now_ms);

private:
  memory::memory_sample sample(std::int64_t now_ms) const;
  void trim(std::int64_t now_ms);

  std::shared_ptr<node_memory> pools_;
  memory::resident_control control_;
  std::int64_t read_spare_at_ms_ = 0;
  std::int64_t warn_at_ms_ = 0;
};

} // namespace troupe
