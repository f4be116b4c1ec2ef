#include "actors/builtin/lua/long_decimals.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/schema/json/value.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <string_view>
#include <utility>

namespace troupe::builtin::lua {

namespace {

/// Bounds the search for a free double, and so the error that it adds to arithmetic.
constexpr int neighbours_max = 8;

/// A number without its sign, as 0.DIGITS times a power of ten. Larger numbers compare as larger.
struct magnitude {
  std::int64_t exponent = 0;
  std::string digits; ///< without zeros at either end

  auto operator<=>(const magnitude&) const = default;
  bool is_short() const { return digits.size() <= std::numeric_limits<double>::digits10; }
};

magnitude magnitude_of(std::string_view number) {
  const auto mantissa = number.substr(0, number.find_first_of("eE"));
  const auto first = mantissa.find_first_of("123456789");
  if (first == std::string_view::npos)
    return {};
  const auto point = std::min(mantissa.find('.'), mantissa.size());
  magnitude found{.exponent = static_cast<std::int64_t>(point) - static_cast<std::int64_t>(first),
                  .digits = std::string{mantissa.substr(first, mantissa.find_last_of("123456789") - first + 1)}};
  std::erase(found.digits, '.');
  if (first > point)
    ++found.exponent; // the point is not one of the leading zeros
  if (auto power = number.substr(mantissa.size()); !power.empty()) {
    power.remove_prefix(power[1] == '+' ? 2 : 1);
    found.exponent += strings::to_number<std::int32_t>(power).value_or(0);
  }
  return found;
}

std::string shortest_form(double value) {
  std::string text;
  schema::json::print_real(text, value);
  return text;
}

/// As "%.17g" writes a double that has a short form, such as 19.989999999999998 for 19.99.
bool is_printed_short_number(std::string_view digits, double value) {
  constexpr auto precision = std::numeric_limits<double>::max_digits10;
  std::array<char, 2 * std::size_t{precision}> text{};
  const auto printed = std::to_chars(text.begin(), text.end(), value, std::chars_format::general, precision);
  return digits == std::string_view{text.begin(), printed.ptr} && magnitude_of(shortest_form(value)).is_short();
}

} // namespace

std::optional<double> long_decimals::number_for(const std::string& digits, double nearest, bool is_shortest) {
  if (digits.size() <= std::numeric_limits<double>::digits10)
    return nearest;
  if (is_shortest && taken_.empty()) {
    shortest_forms_.push_back(nearest);
    return nearest;
  }
  const auto exact = magnitude_of(digits);
  if (exact.is_short() || is_printed_short_number(digits, nearest))
    return nearest;
  for (const auto value : std::exchange(shortest_forms_, {}))
    take(value, shortest_form(value));

  // The search goes to the side on which the decimal lies, so that `<` is right for it and the first double's decimal.
  std::optional<double> direction;
  auto value = nearest;
  for (int tried = 0; tried < neighbours_max && std::isfinite(value); ++tried) {
    const auto meaning = meaning_of(value);
    if (!meaning)
      take(value, digits);
    if (!meaning || magnitude_of(*meaning) == exact)
      return value;
    if (!direction)
      direction = exact > magnitude_of(*meaning) ? std::copysign(HUGE_VAL, nearest) : 0.0;
    value = std::nextafter(value, *direction);
  }
  return std::nullopt;
}

const std::string* long_decimals::digits_of(double value) const {
  const auto known = taken_.find(value);
  return known == taken_.end() ? nullptr : &known->second;
}

std::size_t long_decimals::size_bytes() const {
  return (shortest_forms_.size() + taken_.size()) * sizeof(double) + digit_bytes_;
}

void long_decimals::clear() {
  taken_.clear();
  shortest_forms_.clear();
  digit_bytes_ = 0;
}

void long_decimals::take(double value, std::string digits) {
  if (magnitude_of(digits).is_short()) // a field keeps its own form of such a number, as in 1.50
    return;
  digit_bytes_ += digits.size();
  taken_.try_emplace(value, std::move(digits));
}

std::optional<std::string> long_decimals::meaning_of(double value) const {
  if (const auto* digits = digits_of(value))
    return *digits;
  auto text = shortest_form(value);
  return magnitude_of(text).is_short() ? std::optional{std::move(text)} : std::nullopt;
}

} // namespace troupe::builtin::lua
