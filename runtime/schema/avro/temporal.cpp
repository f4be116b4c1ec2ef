#include "runtime/base/strings.hpp"
#include "runtime/base/time_text.hpp"
#include "runtime/schema/avro/logical.hpp"

#include <chrono>

namespace troupe::schema::avro {

namespace {

constexpr std::int64_t seconds_per_day = 86'400;
constexpr std::int64_t first_day = -719'528; // 0000-01-01
constexpr std::int64_t last_day = 2'932'896; // 9999-12-31

std::string padded(std::int64_t number, std::size_t width) {
  return strings::zero_padded(std::to_string(number), width);
}

std::optional<std::string> date_text(std::int64_t day) {
  if (day < first_day || day > last_day)
    return std::nullopt;
  std::chrono::year_month_day date{std::chrono::sys_days{std::chrono::days{day}}};
  return padded(static_cast<int>(date.year()), 4) + '-' + padded(static_cast<unsigned>(date.month()), 2) + '-'
         + padded(static_cast<unsigned>(date.day()), 2);
}

std::string time_text(const node& type, std::int64_t ticks) {
  auto seconds = ticks / rfc3339::ticks_per_second(type.scale);
  return padded(seconds / 3600, 2) + ':' + padded(seconds / 60 % 60, 2) + ':' + padded(seconds % 60, 2) + '.'
         + padded(ticks % rfc3339::ticks_per_second(type.scale), type.scale);
}

} // namespace

std::optional<std::string> temporal_text(const node& type, std::int64_t count) {
  if (type.logical == logical_type::date)
    return date_text(count);
  auto ticks_per_day = seconds_per_day * rfc3339::ticks_per_second(type.scale);
  auto day = count / ticks_per_day;
  auto ticks = count % ticks_per_day;
  if (ticks < 0) {
    --day;
    ticks += ticks_per_day;
  }
  if (type.logical == logical_type::time)
    return day == 0 ? std::optional{time_text(type, ticks)} : std::nullopt;
  auto date = date_text(day);
  if (!date)
    return std::nullopt;
  return *date + 'T' + time_text(type, ticks) + (type.logical == logical_type::timestamp ? "Z" : "");
}

std::optional<std::int64_t> parse_temporal(const node& type, std::string_view text) {
  if (type.logical == logical_type::date)
    return rfc3339::parse_days(text);
  if (type.logical == logical_type::time)
    return rfc3339::parse_time_of_day(text, type.scale);
  if (type.logical == logical_type::timestamp)
    return rfc3339::parse_timestamp(text, type.scale);
  return rfc3339::parse_local_timestamp(text, type.scale);
}

} // namespace troupe::schema::avro
