#include "actors/http/router.hpp"

#include "runtime/base/strings.hpp"

#include <algorithm>

namespace troupe::http {

std::optional<path_parameters> match_path(std::string_view pattern, const http_request& request) {
  path_parameters parameters;
  for (const auto& segment : request.segments) {
    if (pattern.empty())
      return std::nullopt;
    auto end = std::min(pattern.find('/', 1), pattern.size());
    auto wanted = pattern.substr(1, end - 1);
    pattern.remove_prefix(end);
    if (wanted.starts_with('{') ? segment.empty() : segment != wanted)
      return std::nullopt;
    if (wanted.starts_with('{'))
      parameters.emplace(wanted.substr(1, wanted.size() - 2), segment);
  }
  return pattern.empty() ? std::optional{std::move(parameters)} : std::nullopt;
}

std::string allow_header(const std::set<std::string>& methods) {
  return strings::join(methods, ", ", [](const auto& method) { return method == "GET" ? "GET, HEAD" : method; });
}

} // namespace troupe::http
