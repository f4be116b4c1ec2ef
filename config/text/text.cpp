#include "config/text/text.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>

#include <fnmatch.h>

namespace troupe::config {

std::string_view trim(std::string_view text) { return strings::trim(text, " \t\r"); }

std::vector<std::string_view> split_trimmed(std::string_view text, char separator) {
  auto parts = strings::split(text, separator);
  std::ranges::transform(parts, parts.begin(), trim);
  return parts;
}

std::string_view unquoted(std::string_view text) {
  text = trim(text);
  auto is_quoted = text.find_first_of("\"'") == 0 && text.find(text.front(), 1) == text.size() - 1;
  return is_quoted ? text.substr(1, text.size() - 2) : text;
}

bool matches_any(std::string_view patterns, const std::string& text) {
  return std::ranges::any_of(split_trimmed(patterns, ' '), [&](std::string_view pattern) {
    return ::fnmatch(std::string{pattern}.c_str(), text.c_str(), 0) == 0;
  });
}

std::optional<std::string_view> find_choice(const std::vector<std::string_view>& choices, std::string_view word) {
  auto wanted = strings::lower(trim(word));
  for (auto choice : choices)
    if (strings::lower(choice) == wanted || (choice == "warning" && wanted == "warn"))
      return choice;
  return std::nullopt;
}

std::string spelled_as_choices(std::string_view choices, std::string_view value) {
  std::string words;
  for (auto word : split_trimmed(value, ','))
    words.append(",").append(find_choice(split_trimmed(choices, ','), word).value_or(word));
  return words.substr(1);
}

} // namespace troupe::config
