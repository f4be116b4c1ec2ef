#include "runtime/schema/json_schema/pattern.hpp"

#include <re2/re2.h>

namespace troupe::schema::json_schema {

namespace {

/// Rewrites what RE2 spells differently: \uXXXX, \s beyond ASCII, [^] and named groups.
std::string in_re2_syntax(std::string_view source) {
  constexpr std::string_view spaces = R"(\s\v\pZ\x{feff})";
  std::string out;
  bool in_class = false;
  while (!source.empty()) {
    auto replace = [&](std::size_t size, std::string_view with) {
      out += with;
      source.remove_prefix(std::min(size, source.size()));
    };
    if (source.starts_with("\\u{"))
      replace(2, "\\x");
    else if (source.starts_with("\\u"))
      replace(6, "\\x{" + std::string{source.substr(2, 4)} + '}');
    else if (source.starts_with("\\s"))
      replace(2, in_class ? std::string{spaces} : '[' + std::string{spaces} + ']');
    else if (source.starts_with("\\S") && !in_class)
      replace(2, "[^" + std::string{spaces} + ']');
    else if (source.starts_with('\\'))
      replace(2, source.substr(0, 2));
    else if (source.starts_with("[^]") && !in_class)
      replace(3, "(?s:.)");
    else if (source.starts_with("(?<") && !source.starts_with("(?<=") && !source.starts_with("(?<!") && !in_class)
      replace(3, "(?P<");
    else {
      in_class = source[0] == '[' || (in_class && source[0] != ']');
      replace(1, source.substr(0, 1));
    }
  }
  return out;
}

} // namespace

const re2::RE2& pattern::compiled() const {
  std::call_once(once_, [&] {
    re2::RE2::Options options{re2::RE2::Quiet};
    options.set_max_mem(256 << 10);
    options.set_never_capture(true);
    compiled_ = std::make_shared<const re2::RE2>(in_re2_syntax(source_), options);
  });
  return *compiled_;
}

std::optional<std::string> pattern::syntax_error() const {
  switch (compiled().error_code()) {
  case re2::RE2::ErrorMissingBracket:
  case re2::RE2::ErrorMissingParen:
  case re2::RE2::ErrorUnexpectedParen:
  case re2::RE2::ErrorTrailingBackslash:
  case re2::RE2::ErrorRepeatArgument:
    return compiled().error();
  default:
    return std::nullopt;
  }
}

std::optional<bool> pattern::matches(std::string_view text) const {
  if (!compiled().ok())
    return std::nullopt;
  return re2::RE2::PartialMatch({text.data(), text.size()}, compiled());
}

std::size_t pattern::cost(std::string_view text) const {
  auto instructions = compiled().ok() ? static_cast<std::size_t>(compiled().ProgramSize()) : 0;
  return 1 + text.size() * (16 + instructions) / 1024;
}

} // namespace troupe::schema::json_schema
