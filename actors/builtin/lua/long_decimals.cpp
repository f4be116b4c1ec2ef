#include "actors/builtin/lua/long_decimals.hpp"

#include "runtime/schema_client/decimal_text.hpp"

#include <cmath>
#include <limits>
#include <utility>

namespace troupe::builtin::lua {

namespace {

using schema_client::is_printed_short_number;
using schema_client::magnitude_of;
using schema_client::shortest_form;

/// Bounds the search for a free double, and so the error that it adds to arithmetic.
constexpr int neighbours_max = 8;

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
