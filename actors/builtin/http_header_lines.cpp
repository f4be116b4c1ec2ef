#include "actors/builtin/http_header_lines.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <re2/re2.h>

namespace troupe::builtin {

std::string header_name_problem(const std::string& name) {
  static const RE2 token{"[[:alnum:]!#$%&'*+.^_`|~-]+"};
  static const RE2 reserved{"(?i)host|content-(length|type)|transfer-encoding|connection|upgrade|expect|te"
                            "|idempotency-key|troupe-key"};
  if (!RE2::FullMatch(name, token))
    return "a header's name must consist of letters, digits and characters such as '-'";
  if (strings::equal_ignoring_case(name, "content-type"))
    return "the option content_type sets that header";
  return RE2::FullMatch(name, reserved) ? "the header " + name + " is reserved for the actor" : "";
}

result<header_list::value_type> parse_header_line(std::string_view line) {
  const auto colon = line.find(':');
  if (colon == line.npos)
    return fail(errc::invalid_config, "expected \"Name: value\"");
  std::string name{strings::trim(line.substr(0, colon))};
  std::string value{strings::trim(line.substr(colon + 1))};
  if (auto problem = header_name_problem(name); !problem.empty())
    return fail(errc::invalid_config, std::move(problem));
  if (printable(value) != value)
    return fail(errc::invalid_config, "a header's value must not contain a control character");
  return std::pair{std::move(name), std::move(value)};
}

result<header_list> parse_header_lines(std::string_view text) {
  header_list headers;
  for (auto number = 0; const auto line : strings::split(text, '\n')) {
    ++number;
    if (auto header = parse_header_line(line))
      headers.push_back(std::move(*header));
    else if (!strings::trim(line).empty())
      return fail(errc::invalid_config, "line " + std::to_string(number) + ": " + header.error().detail);
  }
  return headers;
}

} // namespace troupe::builtin
