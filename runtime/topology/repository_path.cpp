#include "runtime/topology/repository_path.hpp"

#include "runtime/base/strings.hpp"

namespace troupe::topology {

namespace {

/// Of SCHEME://[LOGIN@]HOST[:PORT]/PATH, of [LOGIN@]HOST:PATH, or of a local path.
std::string host_and_path(std::string_view url) {
  url = url.substr(0, url.find_first_of("?#"));
  const auto scheme_end = url.find("://");
  const auto has_scheme = scheme_end != std::string_view::npos;
  if (has_scheme)
    url.remove_prefix(scheme_end + 3);
  if (url.starts_with('/'))
    return std::string{url};
  // A password may contain any character, so all up to the last '@' counts as the login.
  if (const auto login_end = url.rfind('@'); login_end != std::string_view::npos)
    url.remove_prefix(login_end + 1);
  const auto path_start = std::min(url.find(has_scheme ? '/' : ':'), url.size());
  const auto host = url.substr(0, std::min(url.find(':'), path_start));
  return strings::lower(host) + "/" + std::string{strings::trim(url.substr(path_start), ":/")};
}

std::optional<std::string> normalized_origin(std::string_view url) {
  if (url.starts_with('.')) // relative to the checkout, so it names no repository
    return std::nullopt;
  auto origin = host_and_path(url);
  for (const std::string_view suffix : {"/", ".git", "/"})
    if (origin.ends_with(suffix))
      origin.resize(origin.size() - suffix.size());
  if (origin.empty())
    return std::nullopt;
  return origin;
}

} // namespace

std::optional<std::string> origin_in_git_config(std::string_view config) {
  auto is_in_origin = false;
  for (const auto raw_line : strings::split(config, '\n')) {
    const auto line = strings::trim(raw_line);
    const auto equals = line.find('=');
    if (line.starts_with('['))
      is_in_origin = line.starts_with(R"([remote "origin"])");
    else if (is_in_origin && equals != std::string_view::npos
             && strings::equal_ignoring_case(strings::trim(line.substr(0, equals)), "url"))
      return normalized_origin(strings::trim(line.substr(equals + 1), " \t\""));
  }
  return std::nullopt;
}

} // namespace troupe::topology
