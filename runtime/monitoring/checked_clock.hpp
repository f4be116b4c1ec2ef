// A node's wall clock, checked against its monotonic clock and the wall clocks of its peers.
//
// A wall clock is described by its origin: the time that it would have shown when this node's monotonic clock was zero.
// An origin changes only when its clock is set or drifts.
#pragma once

#include "runtime/base/clock.hpp"

#include <atomic>
#include <map>
#include <string>

namespace troupe::monitoring {

/// Clocks that differ by no more than this agree.
constexpr std::int64_t clock_tolerance_ms = 60'000;

using clock_origins = std::map<node_id, std::int64_t>;

struct clock_verdict {
  /// A majority has agreed on the time. Otherwise it is unknown which clock is right.
  bool is_confirmed = false;
  /// How far each clock that disagrees is ahead: of the agreed time, or else of the earliest one.
  std::map<node_id, std::int64_t> ahead_ms;
  /// How far this node's clock has moved without a confirmation.
  std::int64_t jump_ms = 0;
};

/// "8 days ahead", "5 minutes behind"
std::string clock_error_text(std::int64_t ahead_ms);

/// Shows the machine's time while that is plausible. A jump takes no effect before the next compare(). While it is
/// unknown which time is right, wall() is the latest candidate and expiry_wall() the earliest.
class checked_clock final : public clock_port {
public:
  explicit checked_clock(const clock_port& machine) : machine_(machine) {}

  timestamp_ms wall() const override { return read(latest_); }
  timestamp_ms expiry_wall() const override { return read(earliest_); }
  std::int64_t monotonic_ns() const override { return machine_.monotonic_ns(); }
  const clock_port& machine() const { return machine_; }

  /// Only one thread may call this. Any thread may read the time.
  clock_verdict compare(node_id self, clock_origins peers);

private:
  std::int64_t own_origin() const;
  timestamp_ms read(std::int64_t origin) const;

  const clock_port& machine_;
  std::int64_t trusted_ = own_origin();
  bool is_confirmed_ = false;
  std::atomic<std::int64_t> earliest_{trusted_};
  std::atomic<std::int64_t> latest_{trusted_};
};

} // namespace troupe::monitoring
