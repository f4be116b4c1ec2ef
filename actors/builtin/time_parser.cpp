#include "actors/builtin/time_parser.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/time_text.hpp"
#include "runtime/schema/fault.hpp"

#include <cmath>

namespace troupe::builtin {

namespace {

constexpr std::size_t time_text_max_bytes = 256;
constexpr std::int64_t seconds_per_day = 86'400;
constexpr std::int64_t year_10000_s = 253'402'300'800;
/// A time without a date may be this far ahead of its record's timestamp, and one without a year a day.
constexpr std::int64_t time_of_day_ahead_max_s = 3'600;

constexpr std::array<std::pair<std::string_view, int>, 5> time_units{
    {{"%s", 0}, {"seconds", 0}, {"milliseconds", 3}, {"microseconds", 6}, {"nanoseconds", 9}}};
/// None of them could be read with the day and the month exchanged.
constexpr std::array usual_time_formats{
    "%Y-%m-%dT%T%.f %Z", "%Y-%m-%d %T%.f %Z", "%Y/%m/%d %T%.f %Z",  "%d/%b/%Y:%T%.f %Z", "%b %d %T%.f",
    "%a %b %d %T%.f %Y", "%a %b %d %T %Z %Y", "%a, %d %b %Y %T %Z", "%Y-%m-%dT%R %Z",    "%Y-%m-%d %R %Z",
    "%Y-%m-%d",          "%Y/%m/%d",          "%d %b %Y %T%.f %Z",  "%d %b %Y"};

/// Removes one directive, or one other character.
std::string_view take_directive(std::string_view& format) {
  const auto next = format.substr(0, format.starts_with("%.f") ? 3 : format.starts_with('%') ? 2 : 1);
  format.remove_prefix(next.size());
  return next;
}

/// Reads %f, %.f, %L, %s, %V or %Z at the start of `text`, and returns its size.
std::optional<std::size_t> scan_extension(std::string_view directive, std::string_view text, written_time& into) {
  auto span = [&](std::size_t from, auto belongs) {
    return text.substr(
        from,
        static_cast<std::size_t>(std::find_if_not(text.begin() + from, text.end(), belongs) - text.begin()) - from);
  };
  auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (directive == "%s") {
    const std::size_t sign = text.starts_with('-') ? 1 : 0;
    const auto size = sign + span(sign, is_digit).size();
    into.unix_s = strings::to_number<std::int64_t>(text.substr(0, size));
    return into.unix_s > -year_10000_s && into.unix_s < year_10000_s ? std::optional{size} : std::nullopt;
  }
  if (directive == "%V")
    return span(0, is_digit).substr(0, 2).size();
  if (directive == "%Z" && text.starts_with(':')) // the seconds of a longer format
    return 0;
  if (directive == "%Z") {
    into.zone = span(
        0, [](unsigned char c) { return std::isalnum(c) || c == '+' || c == '-' || c == ':' || c == '/' || c == '_'; });
    return into.zone.size();
  }
  const std::size_t mark = directive == "%.f" ? 1 : 0;
  if (mark == 1 && !text.starts_with('.') && !text.starts_with(','))
    return 0;
  const std::string digits{span(mark, is_digit)};
  if (digits.empty() || (directive == "%L" && digits.size() > 3))
    return std::nullopt;
  into.fraction_ms = std::stoi(directive == "%L" ? digits : (digits + "00").substr(0, 3));
  return mark + digits.size();
}

/// Turns the year and the weekday into the date in that ISO 8601 week. False if the year has no such week.
bool apply_iso_week(std::tm& parts, int week) {
  using namespace std::chrono;
  const year iso_year{parts.tm_year + 1900};
  const sys_days january_4{iso_year / January / 4};
  const sys_days monday = january_4 - (weekday{january_4} - Monday) + weeks{week - 1};
  const year_month_day date{monday + (weekday{static_cast<unsigned>(parts.tm_wday)} - Monday)};
  parts.tm_year = static_cast<int>(date.year()) - 1900;
  parts.tm_mon = static_cast<int>(static_cast<unsigned>(date.month())) - 1;
  parts.tm_mday = static_cast<int>(static_cast<unsigned>(date.day()));
  return year_month_day{monday + days{3}}.year() == iso_year;
}

/// strptime() has no fractions, and skips zone names and ISO weeks, so those are cut out of both the text and the
/// format. Each call starts from the beginning, because directives such as %I and %p work only together.
std::optional<written_time> scan_time(std::string text, std::string_view format) {
  written_time time;
  std::string standard;
  std::size_t scanned_size = 0;
  std::optional<int> iso_week;
  const char* end = text.c_str();
  auto scan_standard = [&] {
    if (std::exchange(scanned_size, standard.size()) == standard.size() && !standard.empty())
      return true;
    time.parts = {};
    time.parts.tm_gmtoff = time.parts.tm_year = time.parts.tm_mon = written_time::missing;
    time.parts.tm_wday = 1; // a week starts on Monday
    end = ::strptime(text.c_str(), standard.c_str(), &time.parts);
    return end != nullptr;
  };
  while (!format.empty()) {
    const auto next = take_directive(format);
    if (next != "%f" && next != "%.f" && next != "%L" && next != "%s" && next != "%V" && next != "%Z") {
      standard += next == "%G" ? "%Y" : next == "%g" ? "%y" : next;
      continue;
    }
    const auto size = scan_standard() ? scan_extension(next, end, time) : std::nullopt;
    if (!size)
      return std::nullopt;
    const auto at = static_cast<std::size_t>(end - text.c_str());
    if (next == "%V")
      iso_week = strings::to_number<int>(text.substr(at, *size)).value_or(0);
    end = text.erase(at, *size).c_str() + at;
  }
  if (!scan_standard() || end != text.c_str() + text.size())
    return std::nullopt;
  const auto needs_week =
      iso_week && time.parts.tm_mon == written_time::missing && time.parts.tm_year != written_time::missing;
  return !needs_week || apply_iso_week(time.parts, *iso_week) ? std::optional{time} : std::nullopt;
}

/// Of Z, UTC, +01:00, GMT-0800 and the like.
std::optional<std::int64_t> fixed_offset_s(std::string_view zone) {
  auto text = strings::upper(zone);
  if (text.starts_with("UTC") || text.starts_with("GMT"))
    text.erase(0, 3);
  std::tm parts{};
  if (!text.empty() && ::strptime(text.c_str(), "%z", &parts) != text.c_str() + text.size())
    return std::nullopt;
  return parts.tm_gmtoff;
}

/// Without a year, it is the latest such date that is not in the future. Empty for a date such as February 30,
/// and for a year without its century.
std::optional<std::int64_t> days_since_1970(const std::tm& parts, std::int64_t reference_s) {
  using namespace std::chrono;
  const auto date = month(static_cast<unsigned>(std::max(parts.tm_mon, 0) + 1)) / std::max(parts.tm_mday, 1);
  auto whole = year{parts.tm_year + 1900} / date;
  if (parts.tm_year == written_time::missing && date.ok()) {
    const year_month_day latest{sys_days{days{reference_s / seconds_per_day + 1}}};
    for (whole = latest.year() / date; !whole.ok() || whole > latest;)
      whole -= years{1};
  }
  return whole.ok() && whole.year() >= year{1000}
             ? std::optional<std::int64_t>{sys_days{whole}.time_since_epoch().count()}
             : std::nullopt;
}

/// Of two directives for one field, strptime() silently keeps the later.
void warn_of_repeated_field(option_reader& read, const std::string& format) {
  std::string letters;
  re2::StringPiece rest{format};
  for (std::string letter; RE2::FindAndConsume(&rest, R"(%[-_0^#]*\d*[EO]?(.))", &letter);)
    letters += letter;
  for (const auto& [field, directives] : {std::pair{"year", "YyFD"},
                                          {"month", "mbBhFD"},
                                          {"day", "deFD"},
                                          {"hour", "HIklTRr"},
                                          {"minute", "MTRr"},
                                          {"second", "STrs"}})
    if (letters.find_first_of(directives) != letters.find_last_of(directives))
      return read.warn("time_format",
                       std::string{"reads the "} + field + " twice; the usual directives are %Y-%m-%d %H:%M:%S");
}

time_zone zone_option(option_reader& read, const std::string& key, const time_zone& by_default) {
  const auto name = read.text(key);
  const auto zone = read.has(key) ? time_zone::load(name) : by_default;
  if (!zone)
    read.reject(key,
                "is not in the time zone database (tzdata); write a name such as Europe/Berlin or America/New_York");
  return zone.value_or(by_default);
}

} // namespace

time_parser::time_parser(option_reader& read)
    : format_(read.text("time_format")), zone_(zone_option(read, "time_zone", {})),
      input_zone_(zone_option(read, "input_time_zone", zone_)),
      formats_(usual_time_formats.begin(), usual_time_formats.end()) {
  for (const auto& [name, digits] : time_units)
    if (format_ == name)
      unit_digits_ = digits;
  if (unit_digits_ || !read.has("time_format"))
    return;
  formats_ = {format_};
  warn_of_repeated_field(read, format_);
  if (!RE2::FullMatch(format_,
                      R"(([^%]*%(\.f|[fL]|[-_0^#]*\d*[EO]?[%aAbBcCdDeFgGhHIjklmMnprRsStTuUVwWxXyYzZ]))+[^%]*)"))
    read.reject("time_format", "must be a format of strptime such as %Y-%m-%d %H:%M:%S.%f, or one of seconds, "
                               "milliseconds, microseconds and nanoseconds");
}

void time_parser::tolerate_unknown_zones(std::function<void(const std::string&)> report) {
  if (!format_.empty() && !unit_digits_ && input_zone_.name().empty())
    report_unknown_zone_ = std::move(report);
}

result<std::int64_t> time_parser::parse(std::string_view text, std::int64_t reference_ms) const {
  const auto reference_s = std::clamp<std::int64_t>(reference_ms / 1000, 0, year_10000_s);
  if (reference_s == last_reference_s_ && text == last_text_)
    return last_time_ms_;
  auto time_ms = parse_rfc_3339(text);
  if (!time_ms && !(time_ms = parse_number(strings::trim(text)))) {
    const auto written = scan(strings::trim(text));
    const auto expected = format_.empty() ? "a usual format; set options.time_format" : "the format " + format_;
    const auto resolved =
        written ? resolve(*written, reference_s) : fail(errc::invalid_argument, " is not a time in " + expected);
    if (!resolved)
      return fail(errc::invalid_argument, schema::in_quotes(text) + resolved.error().detail);
    time_ms = *resolved;
  }
  if (*time_ms < 0 && !accepts_negative_)
    return fail(errc::invalid_argument, schema::in_quotes(text) + " is before 1970");
  last_text_ = text;
  last_reference_s_ = reference_s;
  return last_time_ms_ = *time_ms;
}

std::optional<std::int64_t> time_parser::parse_number(std::string_view text) const {
  const auto number = unit_digits_ || format_.empty() ? strings::to_number<double>(text) : std::nullopt;
  if (!number)
    return std::nullopt;
  // From 2001 to 2286, each unit has its own number of digits.
  const auto usual_digits = *number >= 1e18 ? 9 : *number >= 1e15 ? 6 : *number >= 1e9 && *number < 1e10 ? 0 : 3;
  const auto per_second = std::pow(10.0, unit_digits_.value_or(usual_digits));
  if (!((*number >= 0 || unit_digits_) && std::abs(*number) / per_second < 1e12))
    return std::nullopt;
  if (const auto integer = strings::to_number<std::int64_t>(text); integer && per_second >= 1000)
    return *integer / std::llround(per_second / 1000); // a double lacks the digits for nanoseconds
  return std::llround(*number / per_second * 1e6) / 1000;
}

/// scan() reads it too, but takes many times as long.
std::optional<std::int64_t> time_parser::parse_rfc_3339(std::string_view text) const {
  const auto time_ns = format_.empty() ? rfc3339::parse_timestamp(text, 9).value_or(-1) : -1;
  return time_ns >= 0 ? std::optional{time_ns / 1'000'000} : std::nullopt;
}

std::optional<written_time> time_parser::scan(std::string_view text) const {
  const auto is_usual = unit_digits_ || format_.empty();
  for (auto format = formats_.begin(); format != formats_.end() && text.size() <= time_text_max_bytes; ++format)
    if (auto time = scan_time(is_usual ? strings::upper(text) : std::string{text}, *format)) {
      std::iter_swap(format, formats_.begin());
      return time;
    }
  return std::nullopt;
}

result<std::int64_t> time_parser::resolve(const written_time& time, std::int64_t reference_s) const {
  if (time.unix_s.value_or(0) < 0 && time.fraction_ms != 0) // writers differ on what it means
    return fail(errc::invalid_argument, " has a fraction after negative seconds");
  if (time.unix_s)
    return *time.unix_s * 1000 + time.fraction_ms;
  const auto& parts = time.parts;
  const auto has_date = parts.tm_year != written_time::missing || parts.tm_mon != written_time::missing;
  const auto ahead_s = has_date ? 182 * seconds_per_day : seconds_per_day - 2 * time_of_day_ahead_max_s;
  const auto latest_s = reference_s + (expects_future_ ? ahead_s : 0);
  const auto day = has_date ? days_since_1970(parts, latest_s) : latest_s / seconds_per_day + 1;
  if (!day || (!has_date && parts.tm_mday != 0))
    return fail(errc::invalid_argument, " has no valid date");
  auto local_s = *day * seconds_per_day + parts.tm_hour * 3'600 + parts.tm_min * 60 + parts.tm_sec;
  auto offset_s =
      parts.tm_gmtoff != written_time::missing ? std::optional<std::int64_t>{parts.tm_gmtoff} : std::nullopt;
  if (strings::equal_ignoring_case(time.zone, "AM") || strings::equal_ignoring_case(time.zone, "PM"))
    return fail(errc::invalid_argument,
                " has a 12-hour clock; set options.time_format with %I and %p, such as \"%Y-%m-%d %I:%M:%S %p\"");
  if (!offset_s && !time.zone.empty() && !strings::equal_ignoring_case(time.zone, input_zone_.name())) {
    offset_s = fixed_offset_s(time.zone);
    // An abbreviation alone is ambiguous: CST is used in Chicago, Havana and Shanghai.
    if (!offset_s && !(offset_s = input_zone_.offset_named(time.zone, local_s))) {
      const auto problem = " has the unknown zone " + time.zone;
      const std::string advice =
          "; set options.input_time_zone to the zone that uses this name, such as America/Los_Angeles for PST";
      if (!report_unknown_zone_)
        return fail(errc::invalid_argument, problem + advice);
      report_unknown_zone_("a time" + problem + ", and was read as UTC" + advice);
    }
  }
  auto utc_s = [&] { return offset_s ? local_s - *offset_s : input_zone_.to_utc_s(local_s, reference_s); };
  while (!has_date && utc_s() > latest_s + time_of_day_ahead_max_s)
    local_s -= seconds_per_day;
  return utc_s() * 1000 + time.fraction_ms;
}

std::string write_time(std::int64_t time_ms, std::string_view format, const time_zone& zone) {
  for (const auto& [name, digits] : time_units)
    if (format == name && digits > 0)
      return std::to_string(time_ms).append(time_ms != 0 ? static_cast<std::size_t>(digits) - 3 : 0, '0');
  if (format.empty())
    format = zone.name().empty() ? "%Y-%m-%dT%H:%M:%E3SZ" : "%Y-%m-%dT%H:%M:%E3S%Ez";
  std::string translated;
  for (auto rest = format == "seconds" ? "%s" : format; !rest.empty();) {
    const auto next = take_directive(rest);
    translated += next == "%f" ? "%E6f" : next == "%.f" ? ".%E3f" : next == "%L" ? "%E3f" : next;
  }
  return cctz::format(translated, cctz::time_point<std::chrono::milliseconds>{std::chrono::milliseconds{time_ms}},
                      zone.rules());
}

} // namespace troupe::builtin
