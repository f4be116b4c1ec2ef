// The rows of durable calls. Pure. Numbers are encoded as the times of state_order.hpp.
//
// clang-format off
//     key               sized(the calling key) | id
//     __troupe.call     made at | next attempt at | deadline | failed attempts | wanted
//                       | sized(task [NUL cause]) | sized(last error) | argument
//     __troupe.call-retry   as __troupe.call, without the argument. A failed attempt writes only this row. Release 0.6.0
//                       ignores it and rewrites the other, so the one with more failed attempts counts.
//     __troupe.result   made at | sized(the type of message [NUL cause]) | value
//     wanted            'W' (the result is wanted), 'A' (likewise, and a failure returns the argument) or 'D' (it is dropped)
//     a call_failed     "failed" or "unknown" | ' ' | task | ' ' | error | optionally: NUL | reason (a digit) | argument
// clang-format on
#pragma once

#include "runtime/worker/state/sized_text.hpp"
#include "runtime/worker/time/time_rows.hpp"

#include <troupe/task.hpp>

namespace troupe::worker {

/// About what a row takes in a store besides its key and its argument or result.
constexpr std::size_t call_row_overhead_bytes = state_entry_overhead_bytes + 48;
/// Of one instance, without those that a failure holds up.
constexpr std::size_t open_calls_max = 100'000;
constexpr std::size_t open_calls_max_bytes = 64 << 20;
/// Of an argument or a result, together with the key.
constexpr std::size_t call_value_max_bytes = 900'000;

struct open_call {
  std::int64_t made_ms = 0;
  std::int64_t next_attempt_ms = 0;
  std::int64_t deadline_ms = 0;
  std::int64_t failed_attempts = 0;
  bool is_wanted = true; ///< false once its entity is deleted
  std::string task{};
  std::string error{};
  std::string argument{};
  bool returns_argument = false;
  std::string cause{}; ///< for the outputs of its result; empty below metadata.version 16

  friend bool operator==(const open_call&, const open_call&) = default;
};

std::string encode_call(const open_call& call);
/// Accepts any bytes.
open_call parse_call(std::string_view row, std::string_view retry_row = {});
/// False if the row has no further failed attempt.
bool apply_retry(open_call& call, std::string_view retry_row);

struct result_row {
  std::string_view type;
  std::string_view value;
  std::string_view cause; ///< that of its call
};

/// Accepts any bytes. The views refer to the row.
result_row parse_result(std::string_view row);

/// Ends a call with a call_failed. Its error is the standard text of the reason, followed by `detail`.
call_outcome failed_outcome(std::string row_key, const open_call& call, call_failure reason, std::string_view detail,
                            bool may_have_happened);

/// Stores the outcome, unless its call has ended. A failure that lacks the argument to return gets it here.
/// False if a result is dropped because its entity is deleted.
bool store_outcome(state_store& stores, const call_outcome& outcome);

/// The key's calls still run, but it gets none of their results.
void abandon_results(state_store& stores, std::string_view key);

} // namespace troupe::worker
