#include "runtime/base/text.hpp"

#include <algorithm>
#include <array>

namespace troupe {

namespace {

bool is_continuation(char byte) noexcept { return (static_cast<unsigned char>(byte) & 0xc0) == 0x80; }

std::string escaped_byte(unsigned char byte) {
  constexpr std::string_view digits = "0123456789abcdef";
  switch (byte) {
  case '\n':
    return "\\n";
  case '\r':
    return "\\r";
  case '\t':
    return "\\t";
  default:
    return {'\\', 'x', digits[byte >> 4], digits[byte & 15]};
  }
}

} // namespace

std::optional<utf8_character> first_character(std::string_view text) noexcept {
  if (text.empty())
    return std::nullopt;
  char32_t value = static_cast<unsigned char>(text.front());
  if (value < 0x80)
    return utf8_character{value, 1};
  std::size_t size = value >= 0xf0 ? 4 : value >= 0xe0 ? 3 : 2;
  if (value < 0xc2 || value > 0xf4 || text.size() < size)
    return std::nullopt;
  value &= 0x7fU >> size;
  for (auto byte : text.substr(1, size - 1)) {
    if (!is_continuation(byte))
      return std::nullopt;
    value = value << 6 | (static_cast<unsigned char>(byte) & 0x3fU);
  }
  constexpr std::array<char32_t, 5> smallest_of_size{0, 0, 0x80, 0x800, 0x10000};
  auto is_surrogate = value >= 0xd800 && value <= 0xdfff;
  if (value < smallest_of_size[size] || is_surrogate || value > 0x10ffff)
    return std::nullopt;
  return utf8_character{value, size};
}

bool is_utf8(std::string_view text) noexcept {
  if (std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; }))
    return true;
  while (auto character = first_character(text))
    text.remove_prefix(character->size_bytes);
  return text.empty();
}

bool is_control(char32_t code_point) noexcept {
  auto in = [code_point](char32_t first, char32_t last) { return code_point >= first && code_point <= last; };
  return code_point < 0x20 || in(0x7f, 0x9f) || in(0x2028, 0x202e) || in(0x2066, 0x2069);
}

std::string printable(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    auto character = first_character(text);
    if (character && !is_control(character->code_point)) {
      out += text.substr(0, character->size_bytes);
      text.remove_prefix(character->size_bytes);
    } else { // the other bytes of a control character are malformed without this one, and are escaped in turn
      out += escaped_byte(static_cast<unsigned char>(text.front()));
      text.remove_prefix(1);
    }
  }
  return out;
}

std::size_t character_count(std::string_view text) noexcept {
  return text.size() - static_cast<std::size_t>(std::count_if(text.begin(), text.end(), is_continuation));
}

} // namespace troupe
