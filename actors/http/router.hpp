// Finds what serves a request, by its method and a path pattern.
//
//     router<handler> routes;
//     routes.add("DELETE", "/subjects/{subject}/versions/{version}", delete_version);
//     if (auto found = routes.find(request); found.target)
//       (*found.target)(found.parameters.at("subject"), found.parameters.at("version"));
#pragma once

#include "actors/http/message.hpp"

#include <set>

namespace troupe::http {

using path_parameters = std::map<std::string, std::string, std::less<>>;

/// The segments that stand for each "{name}" in `pattern`, which are never empty. Nothing if the path is another.
std::optional<path_parameters> match_path(std::string_view pattern, const http_request& request);

/// The value of an Allow header. GET implies HEAD.
std::string allow_header(const std::set<std::string>& methods);

template <class Target>
class router {
public:
  struct match {
    const Target* target = nullptr; ///< valid until the next add()
    path_parameters parameters{};
    std::string allow{}; ///< set if the path is known but not with this method, for status 405
  };

  /// A GET route also serves HEAD. Of several routes that match, the first one added wins.
  void add(std::string method, std::string pattern, Target target) {
    routes_.push_back({std::move(method), std::move(pattern), std::move(target)});
  }

  match find(const http_request& request) const {
    std::set<std::string> other_methods;
    for (const auto& one : routes_)
      if (auto parameters = match_path(one.pattern, request)) {
        if (one.method == request.method || (one.method == "GET" && request.method == "HEAD"))
          return {&one.target, std::move(*parameters)};
        other_methods.insert(one.method);
      }
    return {.allow = allow_header(other_methods)};
  }

private:
  struct route {
    std::string method;
    std::string pattern;
    Target target;
  };

  std::vector<route> routes_;
};

} // namespace troupe::http
