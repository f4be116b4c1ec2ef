// The layout of the rows of time, and the row that is due. time_tables.hpp reads and writes them. Times are encoded as
// in state_order.hpp.
//
// clang-format off
//     table                   key                 value
//     __troupe.timer          the timer's key     when it is due, by the wall clock | its cause, which may be empty
//     __troupe.event-timer    the timer's key     when it is due, by the watermark | its cause
//     __troupe.named-timer    sized(key) | name   as __troupe.timer; likewise __troupe.named-event-timer
//     __troupe.window.NAME    see window_table.hpp
//     __troupe.join.NAME      see join_table.hpp
//     __troupe.request        see requests.hpp
//     __troupe.result         see call_rows.hpp
//     __troupe.expiry.NAME    a key of NAME       when it expires, by the wall clock
//     __troupe.reply          see replies.hpp
//     __troupe.watermark      empty               the watermark [| when the last event was handled | its watermark]
//                             "asks"              empty; the last event was an ask
//     __troupe.idle           a name of windows   their idle time
// clang-format on
#pragma once

#include "runtime/worker/state/state_store.hpp"

namespace troupe::worker {

constexpr std::string_view window_table_prefix = "__troupe.window.";
constexpr std::string_view join_table_prefix = "__troupe.join.";
constexpr std::string_view timer_table = "__troupe.timer";
constexpr std::string_view event_timer_table = "__troupe.event-timer";
constexpr std::string_view named_timer_table = "__troupe.named-timer";
constexpr std::string_view named_event_timer_table = "__troupe.named-event-timer";
constexpr std::string_view watermark_table = "__troupe.watermark";
constexpr std::string_view idle_table = "__troupe.idle";
/// A record from further in the future does not move the watermark. As Kafka's log.message.timestamp.after.max.ms.
constexpr std::int64_t event_time_ahead_max_ms = 3'600'000;
/// A time that is this far ahead of the records before and after it is taken for a mistake.
constexpr std::int64_t event_time_leap_ms = 3'600'000;

enum class time_domain : std::uint8_t { wall, event };

/// A key has one timer without a name, and one for each name.
struct timer_key {
  std::string_view key;
  std::string_view name{};
};

/// What an attempt of a durable call has led to.
struct call_outcome {
  std::string row_key;
  std::string type{};                        ///< of the message for the caller
  std::string value{};                       ///< of that message, or the error before a retry
  std::optional<std::int64_t> retry_at_ms{}; ///< empty: the call has ended
};

/// The row keys that start with sized(key).
std::vector<std::string> rows_of_key(state_store& stores, std::string_view table, std::string_view key);

/// A timer that is due, a window that closes, a record that leaves a join, or the result of a call.
struct due_row {
  state_table* table = nullptr;
  std::string key{};
  std::string value{};
  time_domain domain = time_domain::wall;

  std::int64_t due_ms() const { return read_time(value); }
  bool is_window() const { return table->name().starts_with(window_table_prefix); }
  bool is_join() const { return table->name().starts_with(join_table_prefix); }
  bool is_result() const { return table->name() == result_table; }
  /// Of a timer. It refers to this row.
  timer_key timer() const;
  /// Likewise.
  std::string_view timer_cause() const { return std::string_view{value}.substr(std::min(time_bytes, value.size())); }
  /// The key that gets it. It refers to this row.
  std::string_view owner() const;
  /// "a timer of key 'ada'"
  std::string to_string() const;
  /// "a timer", "a window" or "a result"
  std::string kind_name() const;
  /// The same in each attempt. It is never 0, and below 2^53, so that JSON holds it.
  std::uint64_t id() const;
};

} // namespace troupe::worker
