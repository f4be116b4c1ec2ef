#include "runtime/base/text.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>
#include <iterator>

#include <utf8.h>

namespace troupe {

namespace {

bool is_continuation(char byte) noexcept { return (static_cast<unsigned char>(byte) & 0xc0) == 0x80; }

std::string escaped_byte(char byte) {
  switch (byte) {
  case '\n':
    return "\\n";
  case '\r':
    return "\\r";
  case '\t':
    return "\\t";
  default:
    return "\\x" + strings::hex({&byte, 1});
  }
}

} // namespace

std::optional<utf8_character> first_character(std::string_view text) noexcept {
  if (text.empty())
    return std::nullopt;
  if (const auto first = static_cast<unsigned char>(text.front()); first < 0x80)
    return utf8_character{first, 1};
  constexpr std::size_t character_max_bytes = 4;
  if (utf8::find_invalid(text.substr(0, character_max_bytes)) == 0)
    return std::nullopt;
  const auto* end = text.data();
  const char32_t code_point = utf8::unchecked::next(end);
  return utf8_character{code_point, static_cast<std::size_t>(end - text.data())};
}

bool is_utf8(std::string_view text) noexcept {
  return std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; }) || utf8::is_valid(text);
}

void append_utf8(std::string& text, char32_t code_point) {
  utf8::unchecked::append(code_point, std::back_inserter(text));
}

std::string_view without_byte_order_mark(std::string_view text) noexcept {
  return utf8::starts_with_bom(text) ? text.substr(std::size(utf8::bom)) : text;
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
      out += escaped_byte(text.front());
      text.remove_prefix(1);
    }
  }
  return out;
}

std::size_t character_count(std::string_view text) noexcept {
  return text.size() - static_cast<std::size_t>(std::count_if(text.begin(), text.end(), is_continuation));
}

} // namespace troupe
