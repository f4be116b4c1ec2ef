// Avro's logical types as text.
#pragma once

#include "runtime/schema/avro/node.hpp"

namespace troupe::schema::avro {

/// Sets `logical`, `scale` and `precision`. An unknown or invalid logical type is ignored, as the specification asks.
void read_logical_type(const json::value& source, node& type);

inline bool is_temporal(const node& type) noexcept { return type.logical >= logical_type::date; }

inline bool is_decimal(const node& type) noexcept {
  return type.logical == logical_type::decimal || type.logical == logical_type::big_decimal;
}

/// A date, time or timestamp in the form of RFC 3339, if it has one: the years 0 to 9999.
std::optional<std::string> temporal_text(const node& type, std::int64_t count);

/// The reverse. A timestamp needs `Z` or an offset. Digits that the type cannot hold are refused.
std::optional<std::int64_t> parse_temporal(const node& type, std::string_view text);

/// A decimal such as "-12.50", unless the bytes are malformed or beyond limits::decimal_digits.
std::optional<std::string> decimal_text(const node& type, std::string_view data);

/// The reverse, unless the text is no number or the type cannot hold it without rounding.
std::optional<std::string> parse_decimal(const node& type, std::string_view text);

/// The members of a duration's JSON object, each a little-endian 32-bit number in the fixed.
inline constexpr std::string_view duration_parts[]{"months", "days", "milliseconds"};

} // namespace troupe::schema::avro
