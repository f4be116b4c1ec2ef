#include "runtime/schema_client/decimal_text.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/schema/json/value.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace troupe::schema_client {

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

bool is_printed_short_number(std::string_view digits, double value) {
  constexpr auto precision = std::numeric_limits<double>::max_digits10;
  std::array<char, 2 * std::size_t{precision}> text{};
  const auto printed = std::to_chars(text.begin(), text.end(), value, std::chars_format::general, precision);
  return digits == std::string_view{text.begin(), printed.ptr} && magnitude_of(shortest_form(value)).is_short();
}

} // namespace troupe::schema_client
