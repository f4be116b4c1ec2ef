#include "actors/builtin/lua/pattern_syntax.hpp"

#include "runtime/base/strings.hpp"

#include <array>

namespace troupe::builtin::lua {

namespace {

std::string regex_byte(char byte) { return "\\x" + strings::hex({&byte, 1}); }

/// What follows a '%', as a member of a set.
std::string regex_class(char letter) {
  constexpr std::string_view letters = "acdglpsuwxACDGLPSUWX";
  constexpr std::array names{"alpha", "cntrl", "digit", "graph", "lower", "punct", "space", "upper", "alnum", "xdigit"};
  if (const auto at = letters.find(letter); at != letters.npos)
    return std::string{at < names.size() ? "[:" : "[:^"} + names[at % names.size()] + ":]";
  if (letter == 'z' || letter == 'Z') // deprecated, but Lua 5.4 still has it
    return letter == 'z' ? R"(\x00)" : R"(\x01-\xff)";
  return regex_byte(letter);
}

char take_first(std::string_view& rest) {
  const auto first = rest.front();
  rest.remove_prefix(1);
  return first;
}

bool skip_first(std::string_view& rest, char wanted) { return rest.starts_with(wanted) && take_first(rest) == wanted; }

/// `rest` starts after the '['. As in Lua, a range such as `_-.`, whose end is before its start, has no members.
result<std::string> take_set(std::string_view& rest) {
  const auto is_negated = skip_first(rest, '^');
  std::size_t size = 0;
  do {
    size += rest.substr(size).starts_with('%') ? 2U : 1U;
    if (size >= rest.size())
      return fail(errc::invalid_argument, "a ']' is missing");
  } while (rest[size] != ']');
  std::string members;
  for (std::size_t at = 0; at < size; ++at)
    if (rest[at] == '%') {
      members += regex_class(rest[++at]);
    } else if (at + 2 < size && rest[at + 1] == '-') {
      if (rest.substr(at, 1) <= rest.substr(at + 2, 1))
        members += regex_byte(rest[at]) + '-' + regex_byte(rest[at + 2]);
      at += 2;
    } else {
      members += regex_byte(rest[at]);
    }
  rest.remove_prefix(size + 1);
  return (is_negated != members.empty() ? "[^" : "[") + (members.empty() ? R"(\x00-\xff)" : members) + ']';
}

/// An item that matches one byte.
result<std::string> take_item(std::string_view& rest) {
  const auto first = take_first(rest);
  if (first == '[')
    return take_set(rest);
  if (first != '%')
    return first == '.' ? "(?s:.)" : regex_byte(first);
  if (rest.empty())
    return fail(errc::invalid_argument, "it ends with '%'");
  if (std::string_view{"bf0123456789"}.find(rest.front()) != rest.npos)
    return fail(errc::invalid_argument, "%b, %f and back references are not supported; troupe.regex has \\b");
  return '[' + regex_class(take_first(rest)) + ']';
}

} // namespace

result<std::string> pattern_to_regex(std::string_view pattern) {
  std::string regex;
  while (!pattern.empty()) {
    if (skip_first(pattern, '(')) {
      regex += pattern.starts_with(')') ? "(?P<at" + std::to_string(pattern.size()) + '>' : "(";
    } else if (pattern.starts_with(')') || pattern == "$") {
      regex += take_first(pattern);
    } else if (auto item = take_item(pattern)) {
      regex += *item;
      if (skip_first(pattern, '-'))
        regex += "*?";
      else if (pattern.starts_with('*') || pattern.starts_with('+') || pattern.starts_with('?'))
        regex += take_first(pattern);
    } else {
      return item;
    }
  }
  return regex;
}

} // namespace troupe::builtin::lua
