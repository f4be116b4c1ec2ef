// Reads the times in records, by the options time_format, time_zone and input_time_zone.
#pragma once

#include "actors/builtin/option_reader.hpp"
#include "actors/builtin/time_zone.hpp"

#include <ctime>
#include <functional>

namespace troupe::builtin {

/// A time as its text has it, which may lack the year, the date or the zone.
struct written_time {
  static constexpr int missing = -1'000'000;

  std::tm parts{};
  std::int64_t fraction_ms = 0;
  std::string zone{};
  std::optional<std::int64_t> unix_s{}; ///< of %s, which no zone changes
};

/// For one thread at a time.
class time_parser {
public:
  explicit time_parser(option_reader& read);

  /// Milliseconds since 1970. A missing year or date comes from `reference_ms`, the record's timestamp.
  /// Error: invalid_argument, with the text and the cause as its detail.
  result<std::int64_t> parse(std::string_view text, std::int64_t reference_ms) const;
  const time_zone& zone() const { return zone_; }
  /// A time without a year is then the nearest one, and a time without a date the next one, instead of the latest.
  void expect_future_times() { expects_future_ = true; }
  /// parse() then returns a negative time instead of failing.
  void accept_times_before_1970() { accepts_negative_ = true; }
  /// With a time_format and no zone in the options, reads an unknown zone name as UTC and calls `report`, instead of
  /// failing.
  void tolerate_unknown_zones(std::function<void(const std::string& problem)> report);

private:
  std::optional<std::int64_t> parse_number(std::string_view text) const;
  std::optional<std::int64_t> parse_rfc_3339(std::string_view text) const;
  std::optional<written_time> scan(std::string_view text) const;
  result<std::int64_t> resolve(const written_time& time, std::int64_t reference_s) const;

  std::string format_;
  std::optional<int> unit_digits_; ///< if the format is a unit: 0 for seconds, 3 for milliseconds
  time_zone zone_;
  time_zone input_zone_;
  bool expects_future_ = false;
  bool accepts_negative_ = false;
  std::function<void(const std::string&)> report_unknown_zone_;
  // Neighbouring records mostly have the same format, and often the same time.
  mutable std::vector<std::string> formats_;
  mutable std::string last_text_;
  mutable std::optional<std::int64_t> last_reference_s_;
  mutable std::int64_t last_time_ms_ = 0;
};

/// With a format of strftime, or any that time_parser reads. Without one, as RFC 3339 with milliseconds.
std::string write_time(std::int64_t time_ms, std::string_view format, const time_zone& zone);

} // namespace troupe::builtin
