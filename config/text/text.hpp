// String helpers shared by the configuration readers.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::config {

inline std::string_view trim(std::string_view text) {
  auto is_blank = [](char c) { return c == ' ' || c == '\t' || c == '\r'; };
  while (!text.empty() && is_blank(text.front()))
    text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back()))
    text.remove_suffix(1);
  return text;
}

/// Empty parts are kept.
inline std::vector<std::string_view> split_trimmed(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (auto end = text.find(separator); end != text.npos; end = text.find(separator)) {
    parts.push_back(trim(text.substr(0, end)));
    text.remove_prefix(end + 1);
  }
  parts.push_back(trim(text));
  return parts;
}

std::string lower_case(std::string_view text);

/// Without surrounding blanks and one pair of quotation marks.
std::string_view unquoted(std::string_view text);

/// `patterns` are shell patterns, separated by spaces.
bool matches_any(std::string_view patterns, const std::string& text);

/// The choice that `word` stands for, in any letter case. "warn" stands for "warning".
std::optional<std::string_view> find_choice(const std::vector<std::string_view>& choices, std::string_view word);

/// Each comma-separated word of `value` in the spelling that it has among the comma-separated `choices`, if it is
/// there.
std::string spelled_as_choices(std::string_view choices, std::string_view value);

/// As a TOML string.
inline std::string quoted_value(std::string_view text) {
  std::string quoted = "\"";
  for (auto c : text) {
    if (c == '"' || c == '\\')
      quoted += '\\';
    quoted += c;
  }
  return quoted + '"';
}

} // namespace troupe::config
