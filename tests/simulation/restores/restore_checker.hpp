// The rules of a restore into a running cluster. Each function returns the first violation, or an empty string.
#pragma once

#include "tests/simulation/links/log_copy.hpp"

#include <vector>

namespace troupe::simulation::cluster {

/// The values of one partition, by offset.
using partition_values = std::map<std::int64_t, std::string>;

/// Every record of the backup and every acknowledged one is at its offset.
std::string find_displaced_record(const partition_values& expected, const log_copy::entries& read);

/// Each input has one output, and has met the state that the input before it had left. `input_ends` is by partition.
/// An actor that `is_stopped` may have left out the last inputs.
std::string find_miscounted_input(const std::vector<std::int64_t>& input_ends, const log_copy::entries& outputs,
                                  bool is_stopped);

/// A topic acknowledges no write while a restore holds it.
class held_topic_checker {
public:
  /// The checks learn of a release after the brokers do, by as long as a node can be paused or down.
  static constexpr std::int64_t release_lag_max_ms = 5'000;

  /// For the newest metadata.
  void note_hold(bool is_held);
  /// For a write that was sent after all brokers had learned of the hold.
  void note_acknowledgement(std::int64_t now_ms) { acknowledged_ms_ = acknowledged_ms_.value_or(now_ms); }
  std::string find_violation(std::int64_t now_ms) const;

private:
  enum class phase : std::uint8_t { before, held, released };

  phase phase_ = phase::before;
  std::optional<std::int64_t> acknowledged_ms_; ///< of the first write
};

} // namespace troupe::simulation::cluster
