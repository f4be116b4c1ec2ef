// The header by which an actor's output names its cause. Pure. Its value is text:
//
//     troupe.cause = actor ' ' version [' ' reason]
//     reason       = ("record" | "timer" | "call") ' ' position
//                  | "window" ' ' start ' ' end ' ' key digest
//     position     = topic ' ' partition ' ' offset ' ' timestamp
//
// An output without a reason was caused by no single record, as that of a source is.
#pragma once

#include <troupe/messages.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::worker {

struct cause_position {
  std::string topic{};
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  /// Tells the record from one that has got the same offset after its topic was deleted and created again.
  std::int64_t timestamp_ms = 0;

  auto operator<=>(const cause_position&) const = default;
};

/// It holds a digest of the key, because the readers of an output may have no right to read the input.
struct window_range {
  std::int64_t start_ms = 0;
  std::int64_t end_ms = 0; ///< exclusive
  std::uint32_t key_digest = 0;

  bool contains(std::string_view key, std::int64_t time_ms) const;
  bool operator==(const window_range&) const = default;
};

enum class cause_kind : std::uint8_t {
  none,
  record, ///< the handler has sent the output for that record
  timer,  ///< for a timer that the record has set
  call,   ///< for the result of a call that the record has made
  window,
};

struct cause_reason {
  cause_kind kind = cause_kind::none;
  cause_position record{}; ///< if has_record()
  window_range window{};   ///< for cause_kind::window

  bool has_record() const noexcept { return kind != cause_kind::none && kind != cause_kind::window; }
  bool operator==(const cause_reason&) const = default;
};

struct cause {
  std::string actor{};
  std::int64_t version = 0; ///< of its definition, as `troupe actor history` lists it
  cause_reason reason{};

  bool operator==(const cause&) const = default;
};

std::uint32_t key_digest(std::string_view key);
/// As in the header; "none" for cause_kind::none.
std::string_view name_of(cause_kind kind);

/// Allocates nothing if `out` has the capacity.
void append_position(std::string& out, std::string_view topic, std::int32_t partition, std::int64_t offset,
                     std::int64_t timestamp_ms);
/// Empty for cause_kind::none.
std::string encode_reason(const cause_reason& reason);
std::string encode_cause(const cause& what);

// Any client can write this header. The parsers accept any bytes, and return only names that are safe to print.
std::optional<cause_reason> parse_reason(std::string_view text);
std::optional<cause> parse_cause(std::string_view text);

} // namespace troupe::worker
