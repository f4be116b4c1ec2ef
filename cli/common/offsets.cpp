#include "cli/common/offsets.hpp"

#include "config/text/quantity.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::command {

namespace {

/// "2026-01-31", "2026-01-31T12:00:00" with an optional "Z"; UTC.
std::optional<std::int64_t> parse_date(std::string_view text) {
  if (text.ends_with('Z'))
    text.remove_suffix(1);
  auto number = [&](std::size_t at, std::size_t size) {
    auto digits = text.size() < at + size ? std::string_view{} : text.substr(at, size);
    auto all_digits = digits.find_first_not_of("0123456789") == std::string_view::npos;
    return all_digits ? config::parse_integer(digits).value_or(-1) : -1;
  };
  if ((text.size() != 10 && text.size() != 19) || text[4] != '-' || text[7] != '-')
    return std::nullopt;
  std::chrono::year_month_day day{std::chrono::year{static_cast<int>(number(0, 4))},
                                  std::chrono::month{static_cast<unsigned>(number(5, 2))},
                                  std::chrono::day{static_cast<unsigned>(number(8, 2))}};
  if (number(0, 4) < 0 || !day.ok())
    return std::nullopt;
  std::int64_t seconds = std::chrono::sys_days{day}.time_since_epoch() / std::chrono::seconds{1};
  if (text.size() == 19) {
    auto hour = number(11, 2), minute = number(14, 2), second = number(17, 2);
    auto is_time = (text[10] == 'T' || text[10] == ' ') && text[13] == ':' && text[16] == ':';
    if (!is_time || hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 59)
      return std::nullopt;
    seconds += hour * 3600 + minute * 60 + second;
  }
  return seconds * 1000;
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

result<topic_info> select_partitions(admin_client& client, const std::string& topic,
                                     const std::vector<std::int32_t>& partitions) {
  if (partitions.empty())
    return client.await_topic(topic);
  std::vector<partition_id> wanted(partitions.begin(), partitions.end());
  return client.describe_topic(topic).and_then([&](const topic_info& whole) { return whole.only(wanted); });
}

} // namespace troupe::command
