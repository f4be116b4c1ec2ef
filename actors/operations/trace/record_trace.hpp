// The chain of a record's causes and effects across the actors, for `troupe trace` and the console.
#pragma once

#include "actors/operations/trace/trace_logs.hpp"

namespace troupe::operations {

constexpr std::int64_t trace_span_default = 1'000;
constexpr std::int64_t trace_span_max = 1'000'000'000;
/// The search for the record of a key reads so many times the span.
constexpr std::int64_t trace_key_span_factor = 100;
/// A trace has up to so many causes, and as many effects.
constexpr std::size_t trace_records_max = 200;

struct trace_request {
  std::string topic{};
  std::optional<std::int32_t> partition{}; ///< with `offset`; may be left out if the topic has only one
  std::optional<std::int64_t> offset{};
  std::string key{};                      ///< without `offset`: it starts from the key's last record
  std::optional<std::int64_t> time_ms{};  ///< up to this timestamp
  std::int64_t span = trace_span_default; ///< the offsets that a search reads at each place
  std::function<bool()> has_time{};       ///< optional
};

struct trace_step {
  enum class role : std::uint8_t { cause, start, effect };

  role is = role::cause;
  std::size_t depth = 0;                 ///< its cause is the nearest step before it with a lower one
  std::optional<traced_record> record{}; ///< empty: it is a note
  std::string note{};                    ///< a window, or why the chain ends; safe to print
};

struct record_trace {
  std::vector<trace_step> steps{};            ///< each after its cause
  std::vector<std::string> partly_searched{}; ///< the topics in which it may have missed a record
  std::uint64_t fetched_records = 0;
};

/// It fails only if it cannot read the first record. Any other obstacle becomes a note.
result<record_trace> trace_record(admin_client& admin, const trace_request& request);

/// One line without its indentation, safe to print.
std::string step_text(const trace_step& step);

} // namespace troupe::operations
