// What the rounds of stream_progress.hpp tell the watermark.
#pragma once

#include "runtime/worker/time/clocks.hpp"

#include <map>
#include <string>

namespace troupe::worker {

/// The event times of a set of instances.
struct shared_times {
  std::optional<event_instant> latest{};
  std::optional<event_instant> lone_leap{}; ///< see leap_detector.hpp
};

/// The actor that has each time as the start or the end of an open window.
using open_times = std::map<event_instant, std::string>;

struct progress_times {
  /// Everything that was written to the instance's own inputs by then is handled.
  wall_bound handled{};

  // Of the last round of event time that has ended.
  /// When it began. Everything that had entered the upstream by then is handled.
  std::optional<wall_instant> settled{};
  /// The latest event time that any round has noted. The watermark may move up to here.
  std::optional<event_instant> latest{};
  std::optional<event_instant> lone_leap{}; ///< of any instance that shares the watermark
  open_times open{};                        ///< the times that the results of open upstream windows may have
};

} // namespace troupe::worker
