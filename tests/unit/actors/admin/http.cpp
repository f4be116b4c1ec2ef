#define CAF_SUITE admin_http

#include "caf/test/unit_test.hpp"

#include "actors/admin/http.hpp"

using namespace troupe;
using namespace troupe::admin;

CAF_TEST(a name that DNS could point anywhere is not the own host) {
  for (auto host : {"localhost", "LocalHost:9644", "127.0.0.1", "127.0.0.1:80", "[::1]:9644", "[::1]", "192.168.1.7:1"})
    CAF_CHECK(is_own_host(host, "127.0.0.1"));
  for (auto host : {"", "evil.example", "evil.example:9644", "localhost.evil.example", "127.0.0.1.evil.example",
                    "127.0.0.1:", "127.0.0.1:port", "127.0.0.1:123456", "[::1", "::1:x:y", "localhost:80:80", "[::1]x"})
    CAF_CHECK(!is_own_host(host, "127.0.0.1"));
  CAF_CHECK(is_own_host("Node-1.lan:9644", "node-1.lan"));
  CAF_CHECK(!is_own_host("node-2.lan:9644", "node-1.lan"));
}

CAF_TEST(a response says what browsers may do with it) {
  auto response = refusal(401, "no");
  add_security_headers(response);
  auto text = http::response_head(response, http::body_framing::length, true, {});
  CAF_CHECK(text.find("\r\nWWW-Authenticate: Basic realm=\"troupe\", charset=\"UTF-8\"\r\n") != text.npos);
  CAF_CHECK(text.find("\r\nX-Content-Type-Options: nosniff\r\n") != text.npos);
  CAF_CHECK(text.find("frame-ancestors 'none'") != text.npos);
  CAF_CHECK(text.find("Access-Control") == text.npos);
}

CAF_TEST(a refusal is JSON whatever it cites) {
  CAF_CHECK_EQUAL(refusal(400, "a \"b\"").body, "{\"error\":\"a \\\"b\\\"\"}\n");
  CAF_CHECK(refusal(400, "\xff\xfe").body.starts_with("{\"error\":"));
}
