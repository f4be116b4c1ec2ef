// Dates and times as text.
#pragma once

#include "runtime/base/types.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe {

/// In UTC, with a format of cctz: that of strftime, and "%E3S" for seconds with three digits after the point.
std::string format_utc(const std::string& format, timestamp_ms time);

} // namespace troupe

/// A tick is 10^-digits seconds, with `digits` up to 9. A time may omit its seconds. The result is empty if the text is
/// malformed, is more precise than a tick, or has more ticks than 64 bits hold.
namespace troupe::rfc3339 {

std::int64_t ticks_per_second(std::size_t digits) noexcept;

/// "2026-01-31", as days since 1970.
std::optional<std::int64_t> parse_days(std::string_view text);
/// "12:00:00.5", as ticks since midnight.
std::optional<std::int64_t> parse_time_of_day(std::string_view text, std::size_t digits);
/// "2026-01-31T12:00:00.5", as ticks since 1970 in the same time zone.
std::optional<std::int64_t> parse_local_timestamp(std::string_view text, std::size_t digits);
/// The same with "Z" or an offset such as "+01:00", as ticks since 1970 in UTC.
std::optional<std::int64_t> parse_timestamp(std::string_view text, std::size_t digits);

} // namespace troupe::rfc3339
