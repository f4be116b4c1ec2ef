// What the rounds of stream_progress.hpp tell the watermark.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace troupe::worker {

/// The event times of an actor's instances.
struct shared_times {
  std::int64_t latest_ms = 0;
  std::int64_t leap_ms = 0; ///< a lone one; see watermark.hpp

  friend bool operator==(const shared_times&, const shared_times&) = default;
};

/// The actor that has each time as the start or the end of an open window.
using open_times = std::map<std::int64_t, std::string>;

struct progress_times {
  std::int64_t handled_ms = INT64_MIN; ///< everything that was written to the inputs before this time is handled
  std::int64_t timers_ms = INT64_MIN;  ///< likewise, without the partitions that have exceeded timer_patience_ms
  std::int64_t settled_ms = INT64_MIN; ///< as handled_ms, for everything that has entered the upstream
  std::int64_t event_ms = 0;           ///< the watermark may move up to here
  std::int64_t leap_ms = 0;            ///< as of settled_ms
  open_times open_ms{};                ///< times that the results of open upstream windows may have, as of settled_ms
};

} // namespace troupe::worker
