// Times since 1970 are milliseconds, but `date` and most languages give other units.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::command {

/// The unit that the number probably has instead of milliseconds, or nothing. Small numbers are usual in test data.
constexpr std::string_view suspected_time_unit(std::int64_t time_ms) noexcept {
  constexpr std::int64_t test_data_end_ms = 10'000'000;
  constexpr std::int64_t year_1973_ms = 100'000'000'000;
  if (time_ms >= year_1973_ms * 1000)
    return "microseconds or nanoseconds";
  return time_ms >= test_data_end_ms && time_ms < year_1973_ms ? "seconds" : "";
}

} // namespace troupe::command
