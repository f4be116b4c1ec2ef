#define CAF_SUITE http_bodies

#include "caf/test/unit_test.hpp"

#include "tests/support/http_session_client.hpp"

using namespace troupe;
using namespace troupe::http;

namespace {

using client = test::http_session_client<>;

const std::string put = "PUT /config HTTP/1.1\r\nHost: h\r\n";
const std::string chunked_put = put + "Transfer-Encoding: chunked\r\n\r\n";

/// Answers `request` with the pieces "ab" and "cd", and counts the calls of the stream.
void respond_in_pieces(client& one, std::string_view request, std::optional<std::size_t> size, int& calls) {
  one.send(request);
  CAF_REQUIRE(one.session.take_request().has_value());
  auto next = [&calls] { return std::string{++calls == 1 ? "ab" : calls == 2 ? "cd" : ""}; };
  one.session.respond({.stream = body_stream{next, size}});
}

} // namespace

CAF_TEST(a chunked body is decoded wherever it is split) {
  auto text = chunked_put
              + "3;a=b\r\nabc\r\nA\r\n0123456789\r\n0\r\nTrailer: x\r\n\r\nDELETE /next HTTP/1.1\r\nHost: h\r\n\r\n";
  for (std::size_t size = 1; size <= text.size(); ++size) {
    client one;
    for (std::size_t at = 0; at < text.size(); at += size)
      one.send(text.substr(at, size));
    CAF_CHECK(one.session.take_request().value().body == "abc0123456789");
    one.session.respond({204});
    CAF_CHECK(one.status() == 204 && one.reply.find("Content-") == one.reply.npos);
    CAF_CHECK(one.session.take_request().value().method == "DELETE");
  }
}

CAF_TEST(bodies are bounded and unambiguous) {
  auto half = "80000\r\n" + std::string(0x80000, 'x') + "\r\n";
  client full;
  CAF_CHECK_EQUAL(full.send(chunked_put + half + half + "0\r\n\r\n"), 0u);
  CAF_CHECK_EQUAL(full.session.take_request().value().body.size(), limits::mib);
  CAF_CHECK_EQUAL(client{}.send(chunked_put + half + half + "1\r\n"), 413u);
  CAF_CHECK_EQUAL(client{}.send(chunked_put + "1;" + std::string(9'000, 'x')), 431u);
  CAF_CHECK_EQUAL(client{}.send(chunked_put + "0\r\nT: " + std::string(70'000, 'x') + "\r\n\r\n"), 431u);
  CAF_CHECK_EQUAL(client{}.send(chunked_put + "x\r\n"), 400u);
  CAF_CHECK_EQUAL(client{}.send(put + "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n"), 400u);
  CAF_CHECK_EQUAL(client{}.send(put + "Transfer-Encoding: gzip, chunked\r\n\r\n"), 501u);
}

CAF_TEST(a client that expects it is told to continue) {
  client one;
  CAF_CHECK_EQUAL(one.send(put + "Expect: 100-continue\r\nConnection: close\r\nContent-Length: 2\r\n\r\n"), 100u);
  one.send("{}");
  CAF_CHECK(one.session.take_request().value().body == "{}");
  CAF_CHECK_EQUAL(client{}.send(put + "Expect: 100-continue\r\nContent-Length: 2000000\r\n\r\n"), 413u);
}

CAF_TEST(a stream is read as fast as the client takes it) {
  client one;
  int calls = 0;
  respond_in_pieces(one, put + "\r\n", std::nullopt, calls);
  one.session.consume(1);
  CAF_CHECK_EQUAL(calls, 1);
  one.session.consume(one.session.output().size() - 7);
  CAF_CHECK_EQUAL(one.session.output(), "2\r\nab\r\n");
  for (std::string_view expected : {"2\r\ncd\r\n", "0\r\n\r\n", ""}) {
    one.session.consume(one.session.output().size());
    CAF_CHECK_EQUAL(one.session.output(), expected);
  }
  CAF_CHECK(!one.session.is_in_flight() && !one.closes());
}

CAF_TEST(a stream is framed by its size or by the end of the connection) {
  auto check = [](std::string_view request, std::optional<std::size_t> size, std::string_view end, bool closes) {
    client one;
    int calls = 0;
    respond_in_pieces(one, request, size, calls);
    CAF_CHECK_EQUAL(one.status(), 200u);
    CAF_CHECK(one.reply.ends_with(end));
    CAF_CHECK_EQUAL(one.closes(), closes);
  };
  check(put + "\r\n", 4, "Content-Length: 4\r\nConnection: keep-alive\r\n\r\nabcd", false);
  check("HEAD / HTTP/1.1\r\nHost: h\r\n\r\n", {}, "chunked\r\nConnection: keep-alive\r\n\r\n", false);
  check("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", {}, "json\r\nConnection: close\r\n\r\nabcd", true);
  check(put + "\r\n", 3, "\r\n\r\nab", true);
  check(put + "\r\n", 5, "\r\n\r\nabcd", true);
}
