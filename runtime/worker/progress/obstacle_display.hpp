// Shows in an instance's status what holds up its records, its timers or its watermark: the column WAITS-FOR of `troupe
// actor describe`. Pure.
#pragma once

#include "runtime/worker/intake/intake.hpp"
#include "runtime/worker/placement/status_table.hpp"
#include "runtime/worker/progress/stream_progress.hpp"
#include "runtime/worker/time/watermark.hpp"

#include <variant>

namespace troupe::worker {

/// The status shows only what has held up the instance from one look to the next, which are this far apart.
constexpr std::int64_t obstacle_interval_ms = 1'000;

class obstacle_display {
public:
  /// What can wait. The first of them that does is shown.
  struct waiters {
    const intake* lanes; ///< for a partition that delivers nothing; may be null
    const stream_progress& rounds;
    const round_request& wanted; ///< the watermark, for an open window of an earlier actor
    steady_instant intake_moved; ///< when its last round has ended, or its only one has begun
    bool has_due_timer;          ///< that waits for a round
  };

  explicit obstacle_display(status_entry status) : status_(std::move(status)) {}

  /// Whether look() may find something.
  static bool may_wait(const waiters& all);
  /// True if something waits, so that another look must follow.
  bool look(const waiters& all, steady_instant now, wall_instant wall_now);

private:
  enum class cause : std::uint8_t { partition, round, open_window };
  struct sighting {
    cause kind;
    std::string name;
    /// Changes when the instance gets any further: the awaited offset, or when a round has last ended.
    std::variant<std::monostate, offset, steady_instant, std::optional<wall_instant>> progress{};
    steady_instant still_since{}; ///< of a round's obstacle

    bool is_same_as(const sighting& other) const { return name == other.name && progress == other.progress; }
  };

  static std::optional<sighting> find(const waiters& all);

  status_entry status_;
  std::optional<sighting> last_;
};

} // namespace troupe::worker
