#include "actors/http/trace_context.hpp"

#include <algorithm>

namespace troupe::http {

namespace {

/// Version, trace id, parent id and flags. Each x is a hexadecimal digit in lower case.
constexpr std::string_view traceparent_shape = "xx-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx-xxxxxxxxxxxxxxxx-xx";
/// As much as W3C Trace Context asks to pass on. Every record of a request gets a copy.
constexpr std::size_t tracestate_max_bytes = 512;

bool fits_traceparent_shape(char given, char wanted) {
  return wanted == 'x' ? (given >= '0' && given <= '9') || (given >= 'a' && given <= 'f') : given == wanted;
}

bool is_zero_id(std::string_view id) { return id.find_first_not_of('0') == std::string_view::npos; }

bool is_valid_traceparent(std::string_view text) {
  const auto known = text.substr(0, traceparent_shape.size());
  if (!std::ranges::equal(known, traceparent_shape, fits_traceparent_shape))
    return false;
  const auto version = known.substr(0, 2);
  const auto trace_id = known.substr(3, 32);
  const auto parent_id = known.substr(36, 16);
  if (version == "ff" || is_zero_id(trace_id) || is_zero_id(parent_id))
    return false;
  const auto rest = text.substr(known.size());
  return rest.empty() || (version != "00" && rest.starts_with('-')); // a later version may add fields
}

} // namespace

trace_context trace_context_of(const http_request& request) {
  const auto parent = request.header("traceparent");
  if (!is_valid_traceparent(parent) || request.header_count("traceparent") != 1)
    return {};
  trace_context context{.parent = std::string{parent}};
  for (const auto& [name, value] : request.headers)
    if (name == "tracestate" && !value.empty())
      context.state.append(context.state.empty() ? "" : ",").append(value);
  if (context.state.size() > tracestate_max_bytes) { // whole members go, from the end
    const auto comma = context.state.rfind(',', tracestate_max_bytes);
    context.state.resize(comma == std::string::npos ? 0 : comma);
  }
  return context;
}

} // namespace troupe::http
