#include "runtime/base/strings.hpp"

#include <algorithm>

#include <boost/algorithm/hex.hpp>

namespace troupe::strings {

namespace {

char lower_letter(char c) noexcept { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

} // namespace

std::string_view trim(std::string_view text, std::string_view blanks) noexcept {
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  return text.substr(0, text.find_last_not_of(blanks) + 1);
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (std::size_t begin = 0; begin <= text.size(); begin += parts.back().size() + 1)
    parts.push_back(text.substr(begin, text.find(separator, begin) - begin));
  return parts;
}

std::string lower(std::string_view text) {
  std::string changed{text};
  std::ranges::transform(changed, changed.begin(), lower_letter);
  return changed;
}

std::string upper(std::string_view text) {
  std::string changed{text};
  for (auto& c : changed)
    c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return changed;
}

bool equal_ignoring_case(std::string_view a, std::string_view b) noexcept {
  return std::ranges::equal(a, b, {}, lower_letter, lower_letter);
}

std::string hex(std::string_view data) {
  std::string digits(2 * data.size(), '\0');
  boost::algorithm::hex_lower(data.begin(), data.end(), digits.begin());
  return digits;
}

std::optional<std::string> from_hex(std::string_view digits) try {
  return boost::algorithm::unhex(std::string{digits});
} catch (const boost::algorithm::hex_decode_error&) {
  return std::nullopt;
}

std::string zero_padded(std::string digits, std::size_t digits_min) {
  digits.insert(0, digits_min - std::min(digits.size(), digits_min), '0');
  return digits;
}

} // namespace troupe::strings
