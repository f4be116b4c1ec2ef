// The open windows of one name: which of them a record belongs to, and their rows. Pure.
//
//     key = size of the record's key (4 bytes, big-endian) | that key | start        value = closes at | end |
//     aggregate
//
// A window closes when the watermark reaches its end plus the grace period; stored_time.hpp then erases the row.
#pragma once

#include "runtime/worker/state_store.hpp"

namespace troupe::worker {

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

struct window_spans {
  std::int64_t size_ms = 0;    ///< of a session: the gap
  std::int64_t advance_ms = 0; ///< 0: sessions
  std::int64_t grace_ms = 0;
};

class window_table {
public:
  /// Gets the aggregates so far and returns the new one: none or one, or of sessions that a record joins, several.
  using aggregator = std::function<std::string(const std::vector<std::string>& values)>;

  window_table(state_table& table, window_spans spans) : table_(table), spans_(spans) {}

  /// Updates each open window that `time_ms` belongs to. False if there is none: the record is late.
  /// Errors as state_table::set(); windows that were updated before stay so.
  result<bool> add(std::string_view key, std::int64_t time_ms, std::int64_t watermark_ms, const aggregator& aggregate);
  /// By start. Each value is valid until its window changes.
  std::vector<window_row> open(std::string_view key);

private:
  result<bool> add_to_fixed(std::string_view key, std::int64_t time_ms, std::int64_t watermark_ms,
                            const aggregator& aggregate);
  result<bool> add_to_session(std::string_view key, std::int64_t time_ms, std::int64_t watermark_ms,
                              const aggregator& aggregate);
  result<void> write(const window_row& window);

  state_table& table_;
  window_spans spans_;
};

} // namespace troupe::worker
