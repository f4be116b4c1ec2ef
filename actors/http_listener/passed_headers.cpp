#include "actors/http_listener/passed_headers.hpp"

#include "actors/http/trace_context.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <algorithm>
#include <set>

namespace troupe::http_listener {

namespace {

constexpr std::size_t passed_names_max = 32;

/// RFC 9110, section 5.6.2.
bool is_header_name(std::string_view lower_name) {
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789!#$%&'*+-.^_`|~";
  return !lower_name.empty() && lower_name.find_first_not_of(allowed) == std::string_view::npos;
}

} // namespace

std::string header_list_problem(std::string_view names) {
  const auto listed = strings::split(names, ',');
  if (listed.size() > passed_names_max)
    return "headers takes at most " + std::to_string(passed_names_max) + " names";
  for (const auto written : listed) {
    const auto name = strings::lower(strings::trim(written));
    if (!is_header_name(name))
      return "'" + name + "' is not the name of a header: write headers=X-One,X-Other";
    if (name == "authorization" || name == "proxy-authorization" || name == "cookie")
      return "the header '" + name + "' holds credentials, so it cannot be stored in a record";
    if (name == "reply-to" || name.starts_with("troupe."))
      return "the header '" + name + "' controls actors, so it cannot be stored in a record";
  }
  return {};
}

http::header_fields passed_headers(const http::http_request& request) {
  http::header_fields passed;
  auto trace = http::trace_context_of(request);
  if (!trace.parent.empty())
    passed.emplace_back("traceparent", std::move(trace.parent));
  if (!trace.state.empty())
    passed.emplace_back("tracestate", std::move(trace.state));
  const auto names = request.text("headers");
  if (names.empty())
    return passed;
  std::set<std::string> seen{"traceparent", "tracestate"};
  for (const auto written : strings::split(names, ',')) {
    const auto spelling = strings::trim(written);
    const auto wanted = strings::lower(spelling);
    if (!seen.insert(wanted).second)
      continue;
    for (const auto& [name, value] : request.headers)
      if (name == wanted)
        passed.emplace_back(spelling, value);
  }
  return passed;
}

result<http::header_fields> webhook_headers(const http::http_request& request) {
  auto passed = passed_headers(request);
  std::erase_if(passed, [](const auto& header) { return header.first.starts_with("http."); });
  passed.emplace_back("http.method", request.method);
  for (const auto& [name, value] : request.query) {
    if (!is_utf8(name))
      return fail(errc::invalid_argument, "the name of a parameter is not UTF-8");
    if (name != "headers")
      passed.emplace_back("http.query." + name, value);
  }
  return passed;
}

} // namespace troupe::http_listener
