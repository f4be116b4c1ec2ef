#pragma once

#include "runtime/schema/json/value.hpp"

#include <compare>

namespace troupe::schema::json {

/// A decimal number without rounding: `digits` times ten to the `exponent`.
struct number {
  /// The longest divisor of `is_multiple_of`.
  static constexpr std::size_t max_divisor_digits = 36;

  bool is_negative = false;
  std::string digits; // no leading or trailing zeros; empty for zero
  std::int64_t exponent = 0;

  /// JSON's syntax, and also leading zeros.
  static std::optional<number> parse(std::string_view text);
  /// `numeric` must be of kind::number.
  static number of(const value& numeric) { return *parse(numeric.text); }

  bool is_integer() const noexcept { return exponent >= 0; }
  bool is_positive() const noexcept { return !is_negative && !digits.empty(); }
  /// The digits before the decimal point; not positive below 1.
  std::int64_t magnitude() const noexcept { return static_cast<std::int64_t>(digits.size()) + exponent; }

  std::optional<std::int64_t> to_integer() const;
  bool is_multiple_of(const number& divisor) const;
  std::string to_text() const;

  friend bool operator==(const number&, const number&) = default;
  friend std::strong_ordering operator<=>(const number& a, const number& b);
};

/// `digits` with a decimal point before the last `scale` of them.
std::string with_decimal_point(std::string digits, std::size_t scale);

} // namespace troupe::schema::json
