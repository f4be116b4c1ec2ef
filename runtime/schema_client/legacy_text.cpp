#include "runtime/schema_client/legacy_text.hpp"

#include "runtime/base/text.hpp"

#include <re2/re2.h>
#include <simdjson.h>
#include <utf8.h>

namespace troupe::schema_client {

std::optional<std::string> converted_to_utf8(std::string_view text) {
  // This runs for each line of a log, and simdjson validates many bytes at once.
  if (text.empty() || simdjson::validate_utf8(text))
    return std::nullopt;
  // Where Windows-1252 differs from Latin-1. The release archive does not have iconv's modules.
  constexpr std::u16string_view from_0x80 = u"€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8DŽ\x8F\x90‘’“”•–—˜™š›œ\x9DžŸ";
  static_assert(from_0x80.size() == 0x20);
  std::string converted;
  for (auto at = utf8::find_invalid(text); at != text.npos; at = utf8::find_invalid(text)) {
    const auto byte = static_cast<unsigned char>(text[at]);
    converted += text.substr(0, at);
    append_utf8(converted, byte < 0xA0 ? from_0x80[byte - 0x80U] : byte);
    text.remove_prefix(at + 1);
  }
  converted += text;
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
