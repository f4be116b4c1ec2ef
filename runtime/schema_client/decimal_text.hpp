// JSON numbers as text, which may have more digits than a double holds.
#pragma once

#include <compare>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

namespace troupe::schema_client {

/// A number without its sign, as 0.DIGITS times a power of ten. Larger numbers compare as larger.
struct magnitude {
  std::int64_t exponent = 0;
  std::string digits; ///< without zeros at either end

  auto operator<=>(const magnitude&) const = default;
  bool is_short() const { return digits.size() <= std::numeric_limits<double>::digits10; }
};

magnitude magnitude_of(std::string_view number);
std::string shortest_form(double value);
/// As "%.17g" writes a double that has a short form, such as 19.989999999999998 for 19.99.
bool is_printed_short_number(std::string_view digits, double value);

} // namespace troupe::schema_client
