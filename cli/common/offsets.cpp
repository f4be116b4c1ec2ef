#include "cli/common/offsets.hpp"

#include "cli/common/outcome.hpp"
#include "cli/common/time_unit.hpp"
#include "config/text/quantity.hpp"
#include "runtime/schema_client/record_filter.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

/// RFC 3339. The zone defaults to UTC, and the time to midnight.
std::optional<std::int64_t> parse_date(std::string_view text) {
  if (text.ends_with('Z'))
    text.remove_suffix(1);
  for (const auto* omitted : {"", "Z", "T00:00Z"})
    if (auto time_us = schema_client::parse_instant(std::string{text} + omitted, 6))
      return *time_us / 1000;
  return std::nullopt;
}

/// YYYYMMDDhhmm or YYYYMMDDhhmmss of this century. As milliseconds, it would be a time in 1976 or after 2600.
bool is_date_without_separators(const std::string& digits) {
  return (digits.size() == 12 || digits.size() == 14) && digits.starts_with("20")
         && parse_date(digits.substr(0, 4) + '-' + digits.substr(4, 2) + '-' + digits.substr(6, 2));
}

} // namespace

result<start_point> parse_start(std::string_view text) {
  using enum start_point::kind;
  if (text == "beginning" || text == "earliest")
    return start_point{beginning, 0};
  if (text == "end" || text == "latest")
    return start_point{end, 0};
  if (text.starts_with('@')) {
    auto time = config::parse_integer(text.substr(1));
    if (!time && text.starts_with("@-"))
      if (auto ago_ms = config::parse_duration_ms(text.substr(2)); ago_ms && *ago_ms >= 0)
        time = std::max<std::int64_t>(wall_time().value() - *ago_ms, 0);
    if (!time)
      time = parse_date(text.substr(1));
    if (time && *time >= 0)
      return start_point{at_time, *time};
  } else if (auto number = config::parse_integer(text); number && *number != INT64_MIN) {
    return *number < 0 ? start_point{before_end, -*number} : start_point{at_offset, *number};
  }
  return fail(errc::invalid_argument, "'" + std::string{text}
                                          + "' is not a valid position: use beginning, end, an offset, -N for the last "
                                            "N, @-15m, @MILLISECONDS or @2026-01-31T12:00:00Z");
}

std::string time_unit_warning(std::string_view text) {
  const auto time = text.starts_with('@') ? config::parse_integer(text.substr(1)).value_or(0) : 0;
  const auto unit = is_date_without_separators(std::to_string(time)) ? "a date" : suspected_time_unit(time);
  if (unit.empty())
    return {};
  return "'" + std::string{text} + "' looks like " + std::string{unit}
         + ", but a number after @ is milliseconds since 1970: use @$(date +%s%3N), or a time such as "
           "@2026-01-31T12:00:00Z";
}

result<start_point> read_start(const streams& to, std::string_view text) {
  if (const auto warning = time_unit_warning(text); !warning.empty())
    report(to, "warning: " + warning);
  return parse_start(text);
}

result<topic_info> select_partitions(admin_client& client, const std::string& topic,
                                     const std::vector<std::int32_t>& partitions) {
  if (partitions.empty())
    return client.await_topic(topic);
  std::vector<partition_id> wanted(partitions.begin(), partitions.end());
  return client.describe_topic(topic).and_then([&](const topic_info& whole) { return whole.only(wanted); });
}

} // namespace troupe::command
