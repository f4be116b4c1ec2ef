// String helpers for all modules. Letter case is ASCII's, whatever the locale.
#pragma once

#include <charconv>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::strings {

/// Without the characters of `blanks` at either end.
std::string_view trim(std::string_view text, std::string_view blanks = " \t\r\n") noexcept;
/// Empty parts are kept, so there is at least one.
std::vector<std::string_view> split(std::string_view text, char separator);

std::string lower(std::string_view text);
std::string upper(std::string_view text);
bool equal_ignoring_case(std::string_view a, std::string_view b) noexcept;

/// Two lower-case digits for each byte.
std::string hex(std::string_view data);
/// The reverse, in either letter case. Empty unless all of `digits` is such pairs.
std::optional<std::string> from_hex(std::string_view digits);
/// With leading zeros up to `digits_min` digits.
std::string zero_padded(std::string digits, std::size_t digits_min);

/// Empty unless all of `text` is a decimal number that fits. Blanks and '+' are not accepted.
template <class Number>
std::optional<Number> to_number(std::string_view text) noexcept {
  Number value{};
  auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), value);
  return problem == std::errc{} && end == text.data() + text.size() ? std::optional{value} : std::nullopt;
}

/// `shown` turns a part into a string or an integer.
template <class Range, class Shown = std::identity>
std::string join(const Range& parts, std::string_view separator, Shown shown = {}) {
  std::string text;
  std::string_view before;
  for (const auto& part : parts) {
    text += before;
    before = separator;
    if constexpr (requires { std::to_string(std::invoke(shown, part)); })
      text += std::to_string(std::invoke(shown, part));
    else
      text += std::invoke(shown, part);
  }
  return text;
}

} // namespace troupe::strings
