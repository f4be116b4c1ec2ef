// Bytes from an HTTP client, through the session to the arguments of a console route. The input also goes to a
// site that takes everything, in small pieces, which split chunked bodies at every place.
#include "actors/admin/console/arguments.hpp"
#include "actors/http/trace_context.hpp"
#include "tests/support/http_session_client.hpp"
#include <troupe/check.hpp>

namespace {

using namespace troupe::admin;

struct admin_rules : troupe::test::plain_site {
  std::optional<http_response> screen(const http_request& request) const override {
    return screen_request(request, "localhost");
  }
};

void to_admin_listener(std::string_view input) {
  troupe::test::http_session_client<admin_rules> client;
  client.send(input);
  while (auto request = client.session.take_request()) {
    CHECK(request->method != "POST" || request->path.starts_with(api_path_prefix));
    auto parsed =
        api_arguments::parse(*request, {parameter::text("t", 8).required(), parameter::integer("i", 1, 9),
                                        parameter::flag("f"), parameter::pairs("p"), parameter::offsets("o")});
    CHECK(!parsed || (parsed->has("t") && parsed->text("t").size() <= 8 && parsed->integer("i") <= 9));
    client.session.respond(parsed ? http_response{} : refusal(400, parsed.error().detail));
    CHECK(client.status() == (parsed ? 200u : 400u));
  }
}

void to_plain_site(std::string_view input) {
  troupe::test::http_session_client<> client;
  for (std::size_t at = 0, size = 1; at < input.size(); at += size, size = size % 7 + 1) {
    client.send(input.substr(at, size));
    while (auto request = client.session.take_request()) {
      CHECK(request->body.size() < input.size() && (request->has_body || request->body.empty()));
      const auto trace = troupe::http::trace_context_of(*request);
      CHECK(trace.parent.empty() ? trace.state.empty() : trace.parent == request->header("traceparent"));
      client.session.respond({});
      CHECK(client.status() == 200);
    }
  }
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input(data, data + size);
  to_admin_listener(input);
  to_plain_site(input);
  return 0;
}
