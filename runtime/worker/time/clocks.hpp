// The three clocks of an instance. Each has a type of its own, so that a time of one cannot be compared with another's.
//
// clang-format off
//     event_instant    what records say. Milliseconds since 1970; the watermark, windows and event timers use it
//     wall_instant     the node's clock. Milliseconds since 1970; it may jump, and differs between nodes
//     steady_instant   never goes back, and means nothing outside the process; for timeouts and pauses
// clang-format on
//
// A duration is an integer whose name ends in _ms. "None" is an empty optional, which compares lower than every time:
// std::max() therefore ignores it, but `due <= now` is true for it. Use earlier_of() and is_reached() instead.
#pragma once

#include "runtime/base/named.hpp"

#include <algorithm>
#include <optional>

namespace troupe::worker {

using event_instant = named<struct event_instant_tag, std::int64_t>;
using wall_instant = named<struct wall_instant_tag, std::int64_t>;
using steady_instant = named<struct steady_instant_tag, std::int64_t>;

/// Every watermark starts here, so only a later time can move one.
constexpr event_instant event_epoch{0};
/// Every window ends by this time.
constexpr event_instant end_of_event_time{INT64_MAX};

/// The time of a record that its producer stamps now.
constexpr event_instant as_event_time(wall_instant time) { return event_instant{time.value()}; }

/// For the installed headers, whose times are integers.
template <class Instant>
std::optional<Instant> to_instant(std::optional<std::int64_t> time_ms) {
  if (!time_ms)
    return std::nullopt;
  return Instant{*time_ms};
}

template <class Instant>
std::optional<std::int64_t> to_ms(std::optional<Instant> time) {
  if (!time)
    return std::nullopt;
  return time->value();
}

/// Empty only if both are.
template <class Instant>
std::optional<Instant> earlier_of(std::optional<Instant> one, std::optional<Instant> other) {
  if (one && other)
    return std::min(one, other);
  return one ? one : other;
}

/// False if nothing is due. `now` may be an optional too: an empty one has reached nothing.
template <class Instant, class Now>
bool is_reached(const std::optional<Instant>& due, const Now& now) {
  return due && *due <= now;
}

/// Up to what wall time some work is known to be done: not at all yet, up to a time, or without limit because there is
/// no such work to wait for.
class wall_bound {
public:
  /// It covers no time.
  constexpr wall_bound() = default;
  constexpr explicit wall_bound(std::optional<wall_instant> until) : until_(until) {}
  static constexpr wall_bound unlimited() {
    wall_bound bound;
    bound.is_unlimited_ = true;
    return bound;
  }

  bool is_unlimited() const { return is_unlimited_; }
  bool covers_nothing() const { return !is_unlimited_ && !until_; }
  bool covers(wall_instant time) const { return is_unlimited_ || time <= until_; }
  /// Empty if it is unlimited, or covers nothing.
  std::optional<wall_instant> until() const { return until_; }
  /// The latest time up to `time` that it covers.
  std::optional<wall_instant> limit(wall_instant time) const { return covers(time) ? time : until_; }

  friend bool operator==(const wall_bound&, const wall_bound&) = default;

private:
  std::optional<wall_instant> until_;
  bool is_unlimited_ = false;
};

} // namespace troupe::worker
