// The stored form of a delivery window: its totals, and then its runs. docs/design/formats.md has the grammar.
#pragma once

#include "runtime/share/delivery_window.hpp"

#include <functional>

namespace troupe::share {

/// No record is counted as postponed more often.
constexpr std::int32_t postponed_max = 1 << 30;

struct stored_totals {
  failure_totals failures = {};
  bool awaits_start = false;
  std::optional<spent_records> spent = {};
};

/// Parts that say nothing are left out, so that a release that does not know them can read the rest.
std::string encode_totals(const stored_totals& totals);
/// Leaves `from` at the first run.
stored_totals decode_totals(read_cursor& from);

/// The default is a record that has had no delivery.
struct stored_status {
  record_state state = record_state::available; ///< one of the first four
  std::int16_t deliveries = 0;
  retry_history retries = {};
  bool is_as_in_snapshot = false; ///< then the others have their defaults
  friend bool operator==(const stored_status&, const stored_status&) = default;
};

/// Collects consecutive runs, and merges those with the same status.
class run_encoder {
public:
  explicit run_encoder(offset start) : start_(start) {}

  /// The offsets below `end` that no earlier call has covered have this status.
  void extend(offset end, const stored_status& status);
  /// Leaves out a last run that has had no delivery.
  std::string encode() const;
  /// Likewise, but it begins with the start offset.
  std::string encode_snapshot() const;

private:
  offset start_;
  std::vector<std::pair<offset, stored_status>> runs_; ///< with their end offsets
};

using run_visitor = std::function<void(offset first, offset end, const stored_status& status)>;

/// Error: malformed.
result<void> decode_runs(read_cursor from, offset start, const run_visitor& visit);
result<void> decode_snapshot(std::string_view snapshot, const run_visitor& visit);

/// Wraps around instead of overflowing, because a stored number can have any value.
constexpr std::int64_t wrapping_sum(std::int64_t stored, std::integral auto more) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(stored) + static_cast<std::uint64_t>(more));
}

} // namespace troupe::share
