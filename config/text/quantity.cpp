#include "config/text/quantity.hpp"

#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"

#include <array>
#include <span>

namespace troupe::config {

namespace {

struct unit {
  std::string_view name;
  std::int64_t factor;
};

constexpr std::int64_t thousand = 1000;
constexpr std::int64_t binary = 1024;

constexpr std::array size_units{
    unit{"TiB", binary* binary* binary* binary},
    unit{"GiB", binary* binary* binary},
    unit{"MiB", binary* binary},
    unit{"KiB", binary},
    unit{"TB", thousand* thousand* thousand* thousand},
    unit{"GB", thousand* thousand* thousand},
    unit{"MB", thousand* thousand},
    unit{"KB", thousand},
    unit{"B", 1},
    unit{"byte", 1},
    unit{"bytes", 1},
};

constexpr std::int64_t second_ms = 1000;
constexpr std::int64_t day_ms = 24 * 60 * 60 * second_ms;

constexpr std::array duration_units{
    unit{"w", 7 * day_ms},     unit{"d", day_ms},    unit{"h", 60 * 60 * second_ms},
    unit{"m", 60 * second_ms}, unit{"s", second_ms}, unit{"ms", 1},
};

/// Read, with or without a plural s, but never written.
constexpr std::array duration_words{
    unit{"week", 7 * day_ms},
    unit{"day", day_ms},
    unit{"hour", 60 * 60 * second_ms},
    unit{"hr", 60 * 60 * second_ms},
    unit{"minute", 60 * second_ms},
    unit{"min", 60 * second_ms},
    unit{"second", second_ms},
    unit{"sec", second_ms},
    unit{"millisecond", 1},
};

/// `number` times `factor`, where the number may have up to six digits behind its point.
std::optional<std::int64_t> scaled(std::string_view number, std::int64_t factor) {
  auto point = number.find('.');
  auto whole = parse_integer(number.substr(0, point));
  std::int64_t total = 0;
  if (!whole || __builtin_mul_overflow(*whole, factor, &total))
    return std::nullopt;
  if (point == std::string_view::npos)
    return total;
  auto digits = number.substr(point + 1);
  if (digits.empty() || digits.size() > 6 || number.starts_with('-'))
    return std::nullopt;
  std::int64_t fraction = 0;
  std::int64_t parts = 1;
  for (char digit : digits) {
    if (digit < '0' || digit > '9')
      return std::nullopt;
    fraction = fraction * 10 + (digit - '0');
    parts *= 10;
  }
  std::int64_t product = 0;
  if (__builtin_mul_overflow(fraction, factor, &product) || product % parts != 0
      || __builtin_add_overflow(total, product / parts, &total))
    return std::nullopt;
  return total;
}

std::optional<std::int64_t> parse_quantity(std::string_view text, std::span<const unit> units) {
  text = trim(text);
  auto number_end = text.find_first_not_of("+-0123456789.");
  auto suffix = number_end == std::string_view::npos ? std::string_view{} : trim(text.substr(number_end));
  auto number = trim(text.substr(0, number_end));
  if (suffix.empty())
    return scaled(number, 1);
  for (auto& candidate : units)
    if (strings::lower(suffix) == strings::lower(candidate.name))
      return scaled(number, candidate.factor);
  return std::nullopt;
}

std::string format_quantity(std::int64_t value, std::span<const unit> units) {
  for (auto& candidate : units)
    if (value > 0 && value % candidate.factor == 0)
      return std::to_string(value / candidate.factor) + std::string{candidate.name};
  return std::to_string(value);
}

} // namespace

std::optional<std::int64_t> parse_integer(std::string_view text) {
  if (text.starts_with('+'))
    text.remove_prefix(1);
  return strings::to_number<std::int64_t>(text);
}

std::optional<std::int32_t> number_at_end(std::string_view name) {
  auto last = name.find_last_not_of("0123456789");
  auto digits = name.substr(last == name.npos ? 0 : last + 1);
  auto number = parse_integer(digits);
  return number && *number <= INT32_MAX ? std::optional{static_cast<std::int32_t>(*number)} : std::nullopt;
}

std::optional<std::int64_t> parse_size_bytes(std::string_view text) {
  auto lower = strings::lower(trim(text));
  return parse_quantity(lower + (matches_any("*[kmgt]", lower) ? "ib" : lower.ends_with('i') ? "b" : ""), size_units);
}

std::optional<std::int64_t> parse_duration_ms(std::string_view text) {
  if (trim(text).ends_with('M')) // months, minutes or millions
    return std::nullopt;
  if (auto ms = parse_quantity(text, duration_units))
    return ms;
  auto lower = strings::lower(trim(text));
  text = lower;
  for (auto& word : duration_words)
    if (text.ends_with(std::string{word.name} + 's'))
      text.remove_suffix(1);
  return parse_quantity(text, duration_words);
}

std::string format_size(std::int64_t bytes) {
  auto binary_units = std::span{size_units}.first(4);
  return format_quantity(bytes, binary_units);
}

std::string format_duration(std::int64_t ms) {
  // A week reads better as seven days.
  return format_quantity(ms, std::span{duration_units}.subspan(1));
}

std::string plain_quantity(std::string_view name, std::string_view value) {
  auto number = name.ends_with(".ms") ? parse_duration_ms(value)
                : matches_any("*.bytes *.bytes.per.second *.buffer.size *.throttled.rate", std::string{name})
                    ? parse_size_bytes(value)
                    : std::nullopt;
  return number && !parse_integer(value) ? std::to_string(*number) : std::string{value};
}

} // namespace troupe::config
