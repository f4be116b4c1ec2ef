#define CAF_SUITE http_trace_context

#include "caf/test/unit_test.hpp"

#include "actors/http/trace_context.hpp"

using namespace troupe::http;

namespace {

const std::string ids = "-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

trace_context context_of(header_fields headers) { return trace_context_of({.headers = std::move(headers)}); }

} // namespace

CAF_TEST(a valid traceparent keeps its tracestate as one list) {
  for (const auto& parent : {"00" + ids, "01" + ids, "cc" + ids + "-later"}) {
    const auto context =
        context_of({{"tracestate", "a=1"}, {"traceparent", parent}, {"tracestate", ""}, {"tracestate", "b=2"}});
    CAF_CHECK_EQUAL(context.parent, parent);
    CAF_CHECK_EQUAL(context.state, "a=1,b=2");
    const auto long_member = "b=" + std::string(600, 'x');
    CAF_CHECK_EQUAL(context_of({{"traceparent", parent}, {"tracestate", "a=1," + long_member}}).state, "a=1");
    CAF_CHECK_EQUAL(context_of({{"traceparent", parent}, {"tracestate", long_member}}).state, "");
  }
}

CAF_TEST(an invalid or repeated traceparent is dropped with its tracestate) {
  const std::vector<std::string> invalid{"",
                                         "00-a-b-01",
                                         "ff" + ids,
                                         "0A" + ids,
                                         "00" + ids + "-later",
                                         "01" + ids + "0",
                                         "00-" + std::string(32, '0') + "-b7ad6b7169203331-01",
                                         "00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01"};
  for (const auto& parent : invalid) {
    const auto context = context_of({{"traceparent", parent}, {"tracestate", "a=1"}});
    CAF_CHECK_EQUAL(context.parent + context.state, "");
  }
  CAF_CHECK_EQUAL(context_of({{"traceparent", "00" + ids}, {"traceparent", "00" + ids}}).parent, "");
}
