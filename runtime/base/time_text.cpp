#include "runtime/base/time_text.hpp"

#include <chrono>
#include <limits>

#include <cctz/time_zone.h>

namespace troupe {

std::string format_utc(const std::string& format, timestamp_ms time) {
  using std::chrono::milliseconds;
  return cctz::format(format, cctz::time_point<milliseconds>{milliseconds{time.value()}}, cctz::utc_time_zone());
}

} // namespace troupe

namespace troupe::rfc3339 {

namespace {

__extension__ using wide_ticks = __int128;

/// Conditions on times run for each record, and cctz::parse() takes more than twice as long as this.
/// An error is remembered, so that only finish() reports it.
class time_scanner {
public:
  explicit time_scanner(std::string_view text) : rest_(text) {}

  /// `count`, if all of the text was read, was valid, and fits.
  std::optional<std::int64_t> finish(wide_ticks count) const {
    using range = std::numeric_limits<std::int64_t>;
    if (!is_valid_ || !rest_.empty() || count < range::min() || count > range::max())
      return std::nullopt;
    return static_cast<std::int64_t>(count);
  }

  std::int64_t day() {
    auto year = std::chrono::year{digits(4, 9999)};
    expect("-");
    auto month = digits(2, 12);
    expect("-");
    auto date = year / month / digits(2, 31);
    is_valid_ &= date.ok();
    return is_valid_ ? std::chrono::sys_days{date}.time_since_epoch().count() : 0;
  }

  /// `unit` is the number of ticks in a second.
  std::int64_t ticks_of_day(std::int64_t unit) {
    auto seconds = hours_and_minutes();
    if (take(":"))
      seconds += digits(2, 59);
    auto ticks = seconds * unit;
    if (take(".")) {
      do {
        unit /= 10;
        ticks += unit * digits(1, unit == 0 ? 0 : 9);
      } while (is_at_digit());
    }
    return ticks;
  }

  wide_ticks date_and_time(std::int64_t unit) {
    constexpr std::int64_t seconds_per_day = 86'400;
    const auto midnight = wide_ticks{day()} * seconds_per_day * unit;
    expect("Tt ");
    return midnight + ticks_of_day(unit);
  }

  std::int64_t offset_seconds() {
    if (take("Zz"))
      return 0;
    auto sign = rest_.starts_with('-') ? -1 : 1;
    expect("+-");
    return sign * hours_and_minutes();
  }

private:
  void expect(std::string_view any_of) { is_valid_ &= take(any_of); }
  bool is_at_digit() const { return !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '9'; }

  bool take(std::string_view any_of) {
    if (rest_.empty() || any_of.find(rest_[0]) == any_of.npos)
      return false;
    rest_.remove_prefix(1);
    return true;
  }

  int digits(int count, int most) {
    int number = 0;
    for (; count > 0 && is_at_digit(); --count, rest_.remove_prefix(1))
      number = number * 10 + (rest_[0] - '0');
    is_valid_ &= count == 0 && number <= most;
    return number;
  }

  std::int64_t hours_and_minutes() {
    auto hours = digits(2, 23);
    expect(":");
    return hours * 3600 + digits(2, 59) * 60;
  }

  std::string_view rest_;
  bool is_valid_ = true;
};

} // namespace

std::int64_t ticks_per_second(std::size_t digits) noexcept {
  std::int64_t ticks = 1;
  for (std::size_t i = 0; i < digits; ++i)
    ticks *= 10;
  return ticks;
}

std::optional<std::int64_t> parse_days(std::string_view text) {
  time_scanner scanner{text};
  return scanner.finish(scanner.day());
}

std::optional<std::int64_t> parse_time_of_day(std::string_view text, std::size_t digits) {
  time_scanner scanner{text};
  return scanner.finish(scanner.ticks_of_day(ticks_per_second(digits)));
}

std::optional<std::int64_t> parse_local_timestamp(std::string_view text, std::size_t digits) {
  time_scanner scanner{text};
  return scanner.finish(scanner.date_and_time(ticks_per_second(digits)));
}

std::optional<std::int64_t> parse_timestamp(std::string_view text, std::size_t digits) {
  time_scanner scanner{text};
  const auto unit = ticks_per_second(digits);
  const auto local = scanner.date_and_time(unit);
  return scanner.finish(local - wide_ticks{scanner.offset_seconds()} * unit);
}

} // namespace troupe::rfc3339
