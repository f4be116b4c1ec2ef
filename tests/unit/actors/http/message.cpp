#define CAF_SUITE http_message

#include "caf/test/unit_test.hpp"

#include "actors/http/router.hpp"

using namespace troupe;
using namespace troupe::http;

namespace {

bool good(std::string_view target) {
  http_request request;
  return parse_target(target, request);
}

} // namespace

CAF_TEST(a target is taken apart and decoded) {
  http_request request;
  CAF_REQUIRE(parse_target("/v1/topics/a%2eb%20c?limit=10&after=x%26y&flag&=&empty=", request));
  CAF_CHECK_EQUAL(request.path, "/v1/topics/a.b c");
  CAF_CHECK_EQUAL(request.text("limit"), "10");
  CAF_CHECK_EQUAL(request.text("after"), "x&y");
  CAF_CHECK_EQUAL(request.text("flag"), "");
  CAF_CHECK_EQUAL(request.text("nothing"), "");
  CAF_CHECK_EQUAL(request.number("limit", 5, 100), 10u);
  CAF_CHECK_EQUAL(request.number("limit", 5, 7), 7u);
  CAF_CHECK_EQUAL(request.number("after", 5, 7), 5u);
  CAF_CHECK_EQUAL(request.number("nothing", 5, 7), 5u);
}

CAF_TEST(a plus is a space in a query but not in a path) {
  http_request request;
  CAF_REQUIRE(parse_target("/a+b?the+key=Ada+Lovelace%2B1", request));
  CAF_CHECK_EQUAL(request.path, "/a+b");
  CAF_CHECK_EQUAL(request.text("the key"), "Ada Lovelace+1");
}

CAF_TEST(numbers that are none count as not there) {
  for (auto text : {"-1", "1x", " 1", "0x10", "99999999999999999999", "1.5", ""}) {
    http_request request;
    request.query["n"] = text;
    CAF_CHECK_EQUAL(request.number("n", 42, 1000), 42u);
  }
}

CAF_TEST(targets that make no sense are refused) {
  CAF_CHECK(good("/"));
  CAF_CHECK(good("/?"));
  CAF_CHECK(good("/a?b=c=d"));
  CAF_CHECK(!good(""));
  CAF_CHECK(!good("*"));
  CAF_CHECK(!good("http://localhost/"));
  CAF_CHECK(!good("/%"));
  CAF_CHECK(!good("/%4"));
  CAF_CHECK(!good("/%zz"));
  CAF_CHECK(!good("/%4z"));
  CAF_CHECK(!good("/%-1"));
  CAF_CHECK(!good("/%00"));
  CAF_CHECK(!good("/?a=%"));
}

CAF_TEST(a response has one line for each header) {
  const http_response response{200, "text/plain", "hello", {{"Location", "/a\r\nb"}}};
  CAF_CHECK_EQUAL(response_head(response, body_framing::length, false, timestamp_ms{784111777'000}),
                  "HTTP/1.1 200 OK\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\nServer: troupe\r\n"
                  "Content-Type: text/plain\r\nContent-Length: 5\r\nConnection: close\r\nLocation: /a  b\r\n\r\n");
}

CAF_TEST(a route is found by its method and pattern) {
  router<int> routes;
  routes.add("GET", "/", 1);
  routes.add("GET", "/v3/subjects/{subject}/versions/latest", 2);
  routes.add("GET", "/v3/subjects/{subject}/versions/{version}", 3);
  routes.add("DELETE", "/v3/subjects/{subject}/versions/{version}", 4);
  auto find = [&](const char* method, std::string_view target) {
    http_request request{.method = method};
    CAF_REQUIRE(parse_target(target, request));
    return routes.find(request);
  };
  CAF_CHECK_EQUAL(*find("HEAD", "/?x").target, 1);
  CAF_CHECK_EQUAL(*find("GET", "/v3/subjects/s/versions/latest").target, 2);
  auto deletion = find("DELETE", "/v3/subjects/a%2Fb/versions/latest?permanent=true");
  CAF_CHECK_EQUAL(*deletion.target, 4);
  CAF_CHECK((deletion.parameters == path_parameters{{"subject", "a/b"}, {"version", "latest"}}));
  auto wrong_method = find("PUT", "/v3/subjects/s/versions/1");
  CAF_CHECK(!wrong_method.target);
  CAF_CHECK_EQUAL(wrong_method.allow, "DELETE, GET, HEAD");
  for (const auto* unknown : {"//", "/v3/subjects/s", "/v3/subjects//versions/1", "/v3/subjects/s/versions/1/",
                              "/v3/subjects/s%2Fversions/1"})
    CAF_CHECK(!find("GET", unknown).target && find("GET", unknown).allow.empty());
}
