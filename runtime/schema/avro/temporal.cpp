#include "runtime/base/strings.hpp"
#include "runtime/schema/avro/logical.hpp"

#include <chrono>
#include <limits>

namespace troupe::schema::avro {

namespace {

constexpr std::int64_t seconds_per_day = 86'400;
constexpr std::int64_t first_day = -719'528; // 0000-01-01
constexpr std::int64_t last_day = 2'932'896; // 9999-12-31

std::int64_t ticks_per_second(const node& type) {
  std::int64_t ticks = 1;
  for (std::size_t i = 0; i < type.scale; ++i)
    ticks *= 10;
  return ticks;
}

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
  auto seconds = ticks / ticks_per_second(type);
  return padded(seconds / 3600, 2) + ':' + padded(seconds / 60 % 60, 2) + ':' + padded(seconds % 60, 2) + '.'
         + padded(ticks % ticks_per_second(type), type.scale);
}

/// A mistake is remembered, so that the caller checks `is_complete` once at the end.
class time_scanner {
public:
  explicit time_scanner(std::string_view text) : rest_(text) {}

  bool is_complete() const { return is_valid_ && rest_.empty(); }
  void expect(std::string_view any_of) { is_valid_ &= take(any_of); }

  std::int64_t day() {
    auto year = std::chrono::year{digits(4, 9999)};
    expect("-");
    auto month = digits(2, 12);
    expect("-");
    auto date = year / month / digits(2, 31);
    is_valid_ &= date.ok();
    return is_valid_ ? std::chrono::sys_days{date}.time_since_epoch().count() : 0;
  }

  std::int64_t ticks_of_day(const node& type) {
    auto seconds = hours_and_minutes();
    if (take(":"))
      seconds += digits(2, 59);
    auto unit = ticks_per_second(type);
    auto ticks = seconds * unit;
    if (take(".")) {
      do {
        unit /= 10;
        ticks += unit * digits(1, unit == 0 ? 0 : 9);
      } while (is_at_digit());
    }
    return ticks;
  }

  std::int64_t offset_seconds() {
    if (take("Zz"))
      return 0;
    auto sign = rest_.starts_with('-') ? -1 : 1;
    expect("+-");
    return sign * hours_and_minutes();
  }

private:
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

std::optional<std::string> temporal_text(const node& type, std::int64_t count) {
  if (type.logical == logical_type::date)
    return date_text(count);
  auto ticks_per_day = seconds_per_day * ticks_per_second(type);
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
  __extension__ using wide = __int128;
  time_scanner scanner{text};
  wide count = 0;
  if (type.logical == logical_type::time) {
    count = scanner.ticks_of_day(type);
  } else if (type.logical == logical_type::date) {
    count = scanner.day();
  } else {
    count = wide{scanner.day()} * seconds_per_day * ticks_per_second(type);
    scanner.expect("Tt ");
    count += scanner.ticks_of_day(type);
    if (type.logical == logical_type::timestamp)
      count -= scanner.offset_seconds() * ticks_per_second(type);
  }
  using range = std::numeric_limits<std::int64_t>;
  if (!scanner.is_complete() || count < range::min() || count > range::max())
    return std::nullopt;
  return static_cast<std::int64_t>(count);
}

} // namespace troupe::schema::avro
