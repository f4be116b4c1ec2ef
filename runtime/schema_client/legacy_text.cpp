#include "runtime/schema_client/legacy_text.hpp"

#include "runtime/base/text.hpp"

#include <re2/re2.h>
#include <simdjson.h>

namespace troupe::schema_client {

namespace {

/// Without iconv, whose modules the release archive does not have.
void append_windows_1252(std::string& out, unsigned char byte) {
  constexpr std::u16string_view from_0x80 = u"€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8DŽ\x8F\x90‘’“”•–—˜™š›œ\x9DžŸ";
  static_assert(from_0x80.size() == 0x20);
  const unsigned code_point = byte < 0xA0 ? from_0x80[byte - 0x80U] : byte;
  if (code_point >= 0x800)
    out += static_cast<char>(0xE0 | code_point >> 12);
  out += static_cast<char>((code_point >= 0x800 ? 0x80 : 0xC0) | (code_point >> 6 & 0x3F));
  out += static_cast<char>(0x80 | (code_point & 0x3F));
}

} // namespace

std::optional<std::string> converted_to_utf8(std::string_view text) {
  if (text.empty() || simdjson::validate_utf8(text))
    return std::nullopt;
  std::string converted;
  while (!text.empty()) {
    const auto next = first_character(text);
    if (next)
      converted.append(text.data(), next->size_bytes);
    else
      append_windows_1252(converted, static_cast<unsigned char>(text.front()));
    text.remove_prefix(next ? next->size_bytes : 1);
  }
  return converted;
}

bool contains_match(std::string_view text, const RE2& pattern) {
  // Newer versions of RE2 take Abseil's string_view, to which the standard one does not convert.
  if (RE2::PartialMatch({text.data(), text.size()}, pattern))
    return true;
  const auto converted = converted_to_utf8(text);
  return converted && RE2::PartialMatch(*converted, pattern);
}

} // namespace troupe::schema_client
