#include "actors/builtin/logged_text.hpp"

#include "runtime/base/text.hpp"
#include "runtime/schema_client/legacy_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>

namespace troupe::builtin {

namespace {

constexpr char32_t replacement_character = 0xFFFD;

/// Removes `lead` and this many digits, or nothing.
std::optional<char32_t> take_escaped_number(std::string_view& rest, std::string_view lead, std::size_t digits,
                                            int base) {
  if (!rest.starts_with(lead) || rest.size() < lead.size() + digits)
    return std::nullopt;
  std::uint32_t number = 0;
  const auto* end = rest.data() + lead.size() + digits;
  if (std::from_chars(rest.data() + lead.size(), end, number, base).ptr != end)
    return std::nullopt;
  rest.remove_prefix(lead.size() + digits);
  return number;
}

/// Removes \uXXXX, a surrogate pair of them, or \UXXXXXXXX.
std::optional<char32_t> take_escaped_character(std::string_view& rest) {
  auto code = take_escaped_number(rest, "\\u", 4, 16);
  if (!code)
    code = take_escaped_number(rest, "\\U", 8, 16);
  if (!code || *code < 0xD800 || (*code > 0xDFFF && *code <= 0x10FFFF))
    return code;
  auto after = rest;
  const auto low = take_escaped_number(after, "\\u", 4, 16).value_or(0);
  if (*code > 0xDBFF || low < 0xDC00 || low > 0xDFFF)
    return replacement_character;
  rest = after;
  return 0x10000 + ((*code - 0xD800) << 10) + (low - 0xDC00);
}

/// Removes \xHH or \OOO.
std::optional<char> take_escaped_byte(std::string_view& rest) {
  auto code = take_escaped_number(rest, "\\x", 2, 16);
  if (!code && rest.size() > 1 && rest[1] <= '3')
    code = take_escaped_number(rest, "\\", 3, 8);
  return code ? std::optional{static_cast<char>(*code)} : std::nullopt;
}

} // namespace

std::optional<std::string> unescape_logged_string(std::string_view text) {
  constexpr std::string_view letters = "abfnrtv\\\"/'";
  constexpr std::string_view meanings = "\a\b\f\n\r\t\v\\\"/'";
  std::string out;
  for (auto at = text.find('\\'); at != text.npos; at = text.find('\\')) {
    out += text.substr(0, at);
    text.remove_prefix(at);
    if (const auto character = take_escaped_character(text)) {
      append_utf8(out, *character);
    } else if (const auto byte = take_escaped_byte(text)) {
      out += *byte;
    } else if (const auto known = text.size() > 1 ? letters.find(text[1]) : text.npos; known != text.npos) {
      out += meanings[known];
      text.remove_prefix(2);
    } else {
      return std::nullopt;
    }
  }
  out += text;
  return schema_client::converted_to_utf8(out).value_or(out);
}

std::string repair_logged_json(std::string_view text) {
  constexpr std::array<std::string_view, 3> words{"NaN", "Infinity", "-Infinity"};
  std::string out;
  for (auto is_in_string = false; !text.empty();) {
    const auto before = text;
    const auto* word = std::ranges::find_if(words, [&](auto one) { return !is_in_string && text.starts_with(one); });
    if (word != words.end()) {
      out.append("\"").append(*word).append("\"");
      text.remove_prefix(word->size());
    } else if (const auto character = text.starts_with("\\u") ? take_escaped_character(text) : std::nullopt) {
      out += *character == replacement_character ? "\\ufffd" : before.substr(0, before.size() - text.size());
    } else {
      const auto taken = text.substr(0, text.starts_with('\\') ? 2 : 1);
      is_in_string = is_in_string != (taken == "\"");
      out += taken;
      text.remove_prefix(taken.size());
    }
  }
  return out;
}

} // namespace troupe::builtin
