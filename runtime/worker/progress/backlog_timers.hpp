// Decides how far wall-clock timers may fire while an instance handles old records, and when it scans their timestamps.
// Pure.
//
// A timer fires once a round has covered its time. In a backlog it may fire earlier, among the records, if a scan shows
// that no earlier record is left. The next record waits for a scan only while that is reading, and no ask is waiting:
//
//     none -> awaited -> none
//             awaited -> detached -> none    it has met an open transaction, an unavailable partition or an instance
//                                            that is behind, or an ask has arrived
#pragma once

#include "runtime/worker/intake/intake.hpp"
#include "runtime/worker/time/input_order.hpp"

#include <memory>

namespace troupe::worker {

/// A record or a timer that is older than this belongs to a backlog. Live timers fire sooner, by their rounds.
constexpr std::int64_t backlog_age_ms = 1'000;

/// What the handler's steps and backlog_timers tell each other. By default, time waits for no input.
struct timer_limits {
  // Set between steps.
  wall_bound timers_cleared = wall_bound::unlimited(); ///< a stored timer fires only if this covers its time
  wall_bound input_handled = wall_bound::unlimited();  ///< likewise for idleness, and for an idempotency key's expiry
  bool is_input_in_order = false;     ///< no other actor or instance can have put an earlier record behind the next one
  bool is_scan_detached = false;      ///< no record waits for the scan that runs
  std::shared_ptr<input_order> order; ///< by the scans of the input; null while one runs, or if none is of use

  // Set by a step.
  bool wants_scan = false;          ///< `order` does not cover a record before which a timer was due
  bool awaits_scan = false;         ///< the next record waits for that scan
  bool has_imported_record = false; ///< one that is much older than `timers_cleared`
};

/// From a scan.
struct input_scanned {
  enum class outcome : std::uint8_t {
    complete,
    failed,
    undecided, ///< it cannot read to the end yet, and sends another outcome later
  };

  outcome what = outcome::complete;
  std::shared_ptr<input_order> order{}; ///< if it is complete
  std::string error{};                  ///< if it has failed
};

/// Invariant: at most one scan runs.
class backlog_timers {
public:
  struct situation {
    steady_instant now;
    wall_instant wall_now;
    wall_bound handled; ///< by the rounds
    std::optional<wall_instant> first_timer;
    bool is_input_in_order = false;
    const intake* lanes = nullptr;
  };

  /// Between steps. If the result is not null, the caller starts a scan that extends it.
  std::shared_ptr<input_order> update(timer_limits& limits, const situation& seen, const client::offset_map& positions);
  void add(input_scanned result, steady_instant now);
  /// Whether timers wait for a round that has seen an import. That round must await the other instances.
  bool awaits_import_round() const { return import_found_.has_value(); }

private:
  enum class scan_state : std::uint8_t { none, awaited, detached };

  wall_bound clear_timers(timer_limits& limits, const situation& seen);

  scan_state scan_ = scan_state::none;
  std::shared_ptr<input_order> scanned_;      ///< until the next update()
  std::optional<steady_instant> scan_failed_; ///< when the last one has
  std::optional<wall_instant> import_found_;
  std::optional<steady_instant> import_round_ended_; ///< empty unless `import_found_` is set
};

} // namespace troupe::worker
