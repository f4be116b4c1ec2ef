#define CAF_SUITE http_session

#include "caf/test/unit_test.hpp"

#include "tests/support/http_session_client.hpp"

using namespace troupe;
using namespace troupe::http;

namespace {

struct probed_site : test::plain_site {
  bool is_probe(const http_request& request) const override { return request.path == "/probe"; }
  bool needs_admission(const http_request& request) const override { return request.path == "/guarded"; }
  header_fields headers_for(const http_request& request) const override { return {{"X-Path", request.path}}; }
};

std::string get(const std::string& path) { return "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n"; }

const std::string guarded_post = "POST /guarded HTTP/1.1\r\nHost: localhost\r\nContent-Length: 4\r\n";

struct fixture : test::http_session_client<probed_site> {
  std::string ready;
  bool is_open = true;

  void start_live_stream() {
    send(get("/events"));
    CAF_REQUIRE(session.take_request().has_value());
    session.respond({.stream = body_stream{.next = [this] { return std::exchange(ready, {}); },
                                           .await = [this](const auto&) { return is_open; }}});
    CAF_REQUIRE_EQUAL(status(), 200u);
  }

  std::string take_output() {
    std::string all;
    for (; !session.output().empty(); session.consume(session.output().size()))
      all += session.output();
    return all;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(session_tests, fixture)

CAF_TEST(a live stream may be silent for hours and its end closes the connection) {
  start_live_stream();
  tick(7'200'000);
  CAF_CHECK(!closes());
  ready = "event";
  session.resume();
  session.tick();
  CAF_CHECK_EQUAL(take_output(), "5\r\nevent\r\n");
  is_open = false;
  session.resume();
  CAF_CHECK_EQUAL(take_output(), "0\r\n\r\n");
  CAF_CHECK(session.is_finished());
}

CAF_TEST(a chunked request of the old protocol version is the last of its connection) {
  send("POST /a HTTP/1.0\r\nConnection: keep-alive\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n"
       + get("/b"));
  CAF_REQUIRE(session.take_request().has_value());
  session.respond({});
  CAF_CHECK(take_output().find("Connection: close") != std::string::npos);
  CAF_CHECK(session.is_finished() && !session.take_request());
}

CAF_TEST(a live stream announces that its connection cannot be used again) {
  start_live_stream();
  CAF_CHECK(reply.find("Connection: close\r\n") != std::string::npos);
}

CAF_TEST(a live stream that is not read is closed) {
  start_live_stream();
  ready = "event";
  session.resume();
  clock.advance_ms(http_limits{}.stall_ms + 1);
  session.tick();
  CAF_CHECK(session.is_aborted());
}

CAF_TEST(draining ends a live stream in order) {
  start_live_stream();
  session.drain();
  CAF_CHECK_EQUAL(take_output(), "0\r\n\r\n");
  CAF_CHECK(session.is_finished());
}

CAF_TEST(draining answers the request that has begun) {
  send("GET /a HTTP/1.1\r\n");
  session.drain();
  send("Host: localhost\r\n\r\n" + get("/b"));
  CAF_REQUIRE(session.take_request().has_value());
  session.respond({});
  CAF_CHECK_EQUAL(status(), 200u);
  CAF_CHECK(session.is_finished());
}

CAF_TEST(draining closes an idle connection) {
  session.drain();
  CAF_CHECK(closes());
}

CAF_TEST(a spare connection serves one probe) {
  session.serve_only_probe("full");
  send(get("/probe"));
  CAF_REQUIRE(session.take_request().has_value());
  session.respond({});
  CAF_CHECK_EQUAL(status(), 200u);
  CAF_CHECK(session.is_finished());
}

CAF_TEST(a spare connection refuses anything else with the headers for that request) {
  session.serve_only_probe("full");
  CAF_CHECK_EQUAL(send(get("/other")), 503u);
  CAF_CHECK(reply.ends_with("X-Path: /other\r\n\r\nfull"));
  CAF_CHECK(session.is_finished());
}

CAF_TEST(a partial request counts until it is refused) {
  send("POST /a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9000\r\n\r\n" + std::string(5'000, 'x'));
  CAF_CHECK_GREATER_OR_EQUAL(session.input_bytes(), 5'000u);
  session.refuse_input("no memory");
  CAF_CHECK_EQUAL(session.input_bytes(), 0u);
  CAF_CHECK_EQUAL(status(), 503u);
}

CAF_TEST(a target in absolute form names the host) {
  for (const auto& [target, path] : header_fields{{"HTTP://shop.example:8080/a/b?key=c://d", "/a/b"},
                                                  {"https://shop.example:8080?key=c://d", "/"}}) {
    send(get(target));
    const auto request = session.take_request().value();
    CAF_CHECK_EQUAL(request.path, path);
    CAF_CHECK(request.text("key") == "c://d");
    CAF_CHECK(request.header("host") == "shop.example:8080" && request.header_count("host") == 1);
    session.respond({});
    CAF_CHECK_EQUAL(status(), 200u);
  }
}

CAF_TEST(a body is read only once its header is admitted) {
  CAF_CHECK_EQUAL(send(guarded_post + "Expect: 100-continue\r\nConnection: close\r\n\r\nab"), 0u);
  CAF_CHECK(!session.wants_input());
  CAF_CHECK_EQUAL(session.take_header().value().path, "/guarded");
  CAF_CHECK(!session.take_header() && !session.take_request());
  session.respond({status_continue});
  CAF_CHECK_EQUAL(status(), 100u);
  CAF_CHECK(session.wants_input());
  send("cd");
  CAF_CHECK_EQUAL(session.take_request().value().body, "abcd");
}

CAF_TEST(a header that is not admitted frees its memory and ends the connection) {
  send(guarded_post + "\r\nab");
  CAF_REQUIRE(session.take_header().has_value());
  session.respond({401});
  CAF_CHECK_EQUAL(session.input_bytes(), 0u);
  CAF_CHECK_EQUAL(status(), 401u);
  CAF_CHECK(session.is_finished());
}

CAF_TEST(an admission has a time limit) {
  send(guarded_post + "\r\n");
  CAF_CHECK_EQUAL(tick(http_limits{}.request_ms + 1), 408u);
}

CAF_TEST(a complete request needs no admission) {
  send(guarded_post + "\r\nabcd");
  CAF_CHECK(!session.take_header());
  CAF_CHECK(session.take_request().has_value());
}

CAF_TEST_FIXTURE_SCOPE_END()
