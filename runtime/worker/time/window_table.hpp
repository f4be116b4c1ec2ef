// The open windows of one name: which of them a record belongs to, and their rows. Pure.
//
//     key = size of the record's key (4 bytes, big-endian) | that key | start
//     value = closes at | end | aggregate
//
// A window closes when the watermark reaches its end plus the grace period; time_tables.hpp then erases the row.
//
//     table __troupe.grace: the name of the windows' table -> closed until | the grace period of its rows
//                           [| 'S' if they are sessions]
#pragma once

#include "runtime/worker/state/state_store.hpp"

namespace troupe::worker {

constexpr std::string_view grace_table = "__troupe.grace";
/// A record may belong to this many hopping windows.
constexpr std::int64_t overlapping_windows_max = 10'000;

struct window_row {
  std::string_view key;
  std::int64_t start_ms = 0;
  std::int64_t end_ms = 0; ///< exclusive; of a session, the time of its last record
  std::int64_t closes_at_ms = 0;
  std::string_view value{};
};

/// Accepts any bytes. The views refer to the row.
window_row parse_window(state_row row);

/// Whether the table of windows holds sessions.
bool has_sessions(state_table& windows);

struct window_spans {
  std::int64_t size_ms = 0;    ///< of a session: the gap
  std::int64_t advance_ms = 0; ///< 0: sessions
  std::int64_t grace_ms = 0;
};

class window_table {
public:
  /// Gets the aggregates so far and returns the new one: none or one, or of sessions that a record joins, several.
  using aggregator = std::function<std::string(const std::vector<std::string>& values)>;
  /// The start and the end of each window.
  using bounds = std::vector<std::pair<std::int64_t, std::int64_t>>;

  window_table(state_table& table, window_spans spans) : table_(table), spans_(spans) {}

  /// Updates each open window that `time_ms` belongs to. False if there is none.
  /// Errors as state_table::set(); windows that were updated before stay so. `given` replaces the fixed windows
  /// that the spans imply.
  result<bool> add(std::string_view key, std::int64_t time_ms, std::int64_t watermark_ms, const aggregator& aggregate,
                   const bounds& given = {});
  /// Whether a fixed window that `time_ms` belongs to has closed. Of overlapping ones, others may still be open.
  bool misses_window(std::int64_t time_ms, std::int64_t watermark_ms, const bounds& given = {}) const;
  /// Applies the grace period to the open windows, if it has changed. Returns the lowest watermark to pass to add(), so
  /// that no window that has closed under a shorter period opens again. Errors as state_table::set().
  result<std::int64_t> apply_grace(std::int64_t watermark_ms);
  /// By start. Each value is valid until its window changes.
  std::vector<window_row> open(std::string_view key);

private:
  result<bool> add_to_fixed(std::string_view key, std::int64_t time_ms, std::int64_t watermark_ms,
                            const aggregator& aggregate, const bounds& given);
  result<bool> add_to_session(std::string_view key, std::int64_t time_ms, std::int64_t watermark_ms,
                              const aggregator& aggregate);
  /// From the end of a window to the start of its grace period. A record exactly one gap later still joins a session.
  std::int64_t gap_after_end_ms() const { return spans_.advance_ms > 0 ? 0 : spans_.size_ms + 1; }
  result<void> write(const window_row& window);

  state_table& table_;
  window_spans spans_;
};

} // namespace troupe::worker
