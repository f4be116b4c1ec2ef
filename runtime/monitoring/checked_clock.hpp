// A node's wall clock, checked against the time since boot and the wall clocks of the brokers and controllers.
//
// A wall clock is described by its origin: the time that it would have shown when this node's machine booted. An origin
// changes when its clock is set or drifts, but not when the machine sleeps.
#pragma once

#include "runtime/base/clock.hpp"

#include <algorithm>
#include <atomic>
#include <string>
#include <vector>

namespace troupe::monitoring {

/// Clocks that differ by no more than this agree.
constexpr std::int64_t clock_tolerance_ms = 60'000;

inline bool clocks_agree(std::int64_t a, std::int64_t b) { return std::abs(a - b) <= clock_tolerance_ms; }

/// "8 days ahead", "5 minutes behind"
std::string clock_error_text(std::int64_t ahead_ms);

/// wall() is the machine's time, unless other nodes outvote it. The machine's time always lies between expiry_wall()
/// and latest_wall(), so this clock can only delay a deletion.
class checked_clock final : public clock_port {
public:
  explicit checked_clock(const clock_port& machine) : machine_(machine) {}

  timestamp_ms wall() const override { return has_support_ ? read(agreed_) : machine_.wall(); }
  timestamp_ms expiry_wall() const override { return std::min(machine_.wall(), read(earliest_)); }
  timestamp_ms latest_wall() const override { return std::max(machine_.wall(), read(latest_)); }
  std::int64_t monotonic_ns() const override { return machine_.monotonic_ns(); }
  const clock_port& machine() const { return machine_; }

  /// Takes the origins of the peers that have a vote, and returns whether a majority agrees. Only one thread may call
  /// this. Any thread may read the time.
  bool compare(const std::vector<std::int64_t>& votes, bool has_own_vote);

private:
  std::int64_t own_origin() const { return machine_.wall().value() - machine_.since_boot_ms(); }
  timestamp_ms read(std::int64_t origin) const;

  const clock_port& machine_;
  std::atomic<std::int64_t> agreed_{own_origin()}; ///< by the last majority, or else this clock's own before a jump
  std::atomic<bool> has_support_{false};           ///< a peer still shows that time
  std::atomic<std::int64_t> earliest_{agreed_.load()};
  std::atomic<std::int64_t> latest_{agreed_.load()};
  std::int64_t checked_ms_ = machine_.since_boot_ms(); ///< when it last had a peer or no doubt
};

} // namespace troupe::monitoring
