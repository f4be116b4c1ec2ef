// Makes a steady trickle of records share commits, which cost far more CPU time than the records do. Pure.
//
// The rule: after a first burst, an instance that has run out of input reads and commits once in each period, unless
// somebody waits for its results.
//
// An ask or a read says that it waits. A sender that waits for each result shows it only in that a rest gathers no
// second record. The burst then doubles, so that such a sender seldom meets a rest.
#pragma once

#include "runtime/worker/time/clocks.hpp"

namespace troupe::worker {

class input_pacer {
public:
  /// A record waits for half of it on average.
  static constexpr std::int64_t period_ms = 30;
  static constexpr std::int64_t first_burst = 16; ///< commits
  static constexpr std::int64_t burst_max = 1'024;
  /// So many rests in a row must gather a single record before the burst doubles.
  static constexpr std::int64_t lonely_rests_max = 4;

  /// The instance has run out of input, and begins to commit `work` records. Returns how long to read nothing.
  std::int64_t begin_commit(steady_instant now, std::int64_t work);
  /// Starts a new burst. Returns whether that has ended a rest.
  bool serve_caller(steady_instant now);

private:
  /// Each commit moves it on by a period. The instance rests once it is more than a burst ahead of the clock.
  std::optional<steady_instant> paid_until_;
  std::optional<steady_instant> rests_until_; ///< set if the last commit began a rest
  std::int64_t burst_ = first_burst;
  std::int64_t lonely_rests_ = 0;
};

} // namespace troupe::worker
