// String helpers shared by the configuration readers.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::config {

std::string_view trim(std::string_view text);

/// Empty parts are kept.
std::vector<std::string_view> split_trimmed(std::string_view text, char separator);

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
