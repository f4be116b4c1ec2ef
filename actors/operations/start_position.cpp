#include "actors/operations/moment.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/time_text.hpp"

#include <algorithm>

namespace troupe::operations {

std::optional<std::int64_t> parse_date(std::string_view text) {
  if (text.ends_with('Z'))
    text.remove_suffix(1);
  for (const auto* omitted : {"", "Z", "T00:00Z"})
    if (auto time_us = rfc3339::parse_timestamp(std::string{text} + omitted, 6))
      return *time_us / 1000;
  return std::nullopt;
}

result<admin_requests::start_point> parse_start(std::string_view text) {
  using enum admin_requests::start_point::kind;
  if (text == "beginning" || text == "earliest")
    return admin_requests::start_point{beginning, 0};
  if (text == "end" || text == "latest")
    return admin_requests::start_point{end, 0};
  if (text.starts_with('@')) {
    auto time = config::parse_integer(text.substr(1));
    if (!time && text.starts_with("@-"))
      if (auto ago_ms = config::parse_duration_ms(text.substr(2)); ago_ms && *ago_ms >= 0)
        time = std::max<std::int64_t>(wall_time().value() - *ago_ms, 0);
    if (!time)
      time = parse_date(text.substr(1));
    if (time && *time >= 0)
      return admin_requests::start_point{at_time, *time};
  } else if (auto number = config::parse_integer(text); number && *number != INT64_MIN) {
    return text.starts_with('-') ? admin_requests::start_point{before_end, -*number}
                                 : admin_requests::start_point{at_offset, *number};
  }
  return fail(errc::invalid_argument, "'" + std::string{text}
                                          + "' is not a valid position: use beginning, end, an offset, -N for the last "
                                            "N, @-15m, @MILLISECONDS or @2026-01-31T12:00:00Z");
}

} // namespace troupe::operations
