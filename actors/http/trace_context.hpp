// The headers of W3C Trace Context, as a receiver must read them.
#pragma once

#include "actors/http/message.hpp"

namespace troupe::http {

/// Both are empty unless the request has exactly one traceparent, and that is valid.
struct trace_context {
  std::string parent{};
  std::string state{}; ///< all tracestate fields as one list
};

trace_context trace_context_of(const http_request& request);

} // namespace troupe::http
