#define CAF_SUITE admin_http_session

#include "caf/test/unit_test.hpp"

#include "actors/admin/http.hpp"
#include "runtime/base/random.hpp"
#include "tests/support/http_session_client.hpp"

using namespace troupe;
using namespace troupe::admin;

namespace {

const std::string simple = "GET /health HTTP/1.1\r\nHost: localhost:9644\r\n\r\n";

struct admin_rules : test::plain_site {
  std::optional<http_response> screen(const http_request& request) const override {
    return screen_request(request, "127.0.0.1");
  }
};

using client = test::http_session_client<admin_rules>;

/// What a fresh client is answered.
unsigned answer_to(const std::string& text) {
  client one;
  auto status = one.send(text);
  CAF_CHECK(status == 0 || one.closes());
  return status;
}

} // namespace

CAF_TEST(a request is taken once and answered once) {
  client one;
  CAF_CHECK_EQUAL(one.send(simple), 0u);
  auto request = one.session.take_request();
  CAF_REQUIRE(request.has_value());
  CAF_CHECK_EQUAL(request->path, "/health");
  CAF_CHECK_EQUAL(request->method, "GET");
  CAF_CHECK(!one.session.take_request());
  one.session.respond({200, "text/plain", "fine"});
  CAF_CHECK_EQUAL(one.status(), 200u);
  CAF_CHECK(one.reply.ends_with("\r\n\r\nfine"));
  CAF_CHECK(!one.closes());
  one.session.respond({200, "text/plain", "again"});
  CAF_CHECK_EQUAL(one.status(), 0u);
}

CAF_TEST(bytes may come one by one) {
  client one;
  for (char c : simple)
    CAF_CHECK_EQUAL(one.send({&c, 1}), 0u);
  CAF_CHECK(one.session.take_request().has_value());
}

CAF_TEST(requests that are sent ahead are answered one after the other) {
  client one;
  one.send(simple + "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n");
  CAF_CHECK(one.session.take_request().value().path == "/health");
  CAF_CHECK(!one.session.take_request());
  one.session.respond({});
  CAF_CHECK_EQUAL(one.status(), 200u);
  CAF_CHECK(one.session.take_request().value().path == "/metrics");
}

CAF_TEST(line ends between requests are ignored wherever the input is split) {
  const auto text = simple + "\r\n" + simple;
  for (auto first = simple.size(); first < text.size(); ++first) {
    client one;
    one.send(text.substr(0, first));
    CAF_REQUIRE(one.session.take_request().has_value());
    one.session.respond({});
    CAF_CHECK_EQUAL(one.status(), 200u);
    one.send(text.substr(first));
    CAF_CHECK(one.session.take_request().has_value());
  }
}

CAF_TEST(HEAD brings the header alone) {
  client one;
  one.send("HEAD /x HTTP/1.1\r\nHost: localhost\r\n\r\n");
  CAF_CHECK(one.session.take_request().value().method == "HEAD");
  one.session.respond({200, "text/plain", "body"});
  CAF_CHECK_EQUAL(one.status(), 200u);
  CAF_CHECK(one.reply.ends_with("\r\n\r\n"));
}

CAF_TEST(the connection ends when the client or its version wants that) {
  for (auto text : {"GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n", "GET / HTTP/1.0\r\n\r\n"}) {
    client one;
    one.send(text);
    CAF_REQUIRE(one.session.take_request().has_value());
    one.session.respond({});
    CAF_CHECK_EQUAL(one.status(), 200u);
    CAF_CHECK(one.closes());
    CAF_CHECK_EQUAL(one.send(simple), 0u);
    CAF_CHECK(!one.session.take_request());
  }
}

CAF_TEST(other methods and bodies are refused) {
  for (std::string method : {"POST", "PUT", "DELETE", "OPTIONS", "CONNECT", "TRACE", "PATCH", "BREW"})
    CAF_CHECK_EQUAL(answer_to(method + " /health HTTP/1.1\r\nHost: localhost\r\n\r\n"), 405u);
  CAF_CHECK_EQUAL(answer_to("OPTIONS * HTTP/1.1\r\nHost: localhost\r\n\r\n"), 405u);
  CAF_CHECK_EQUAL(answer_to("GET / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nhello"), 413u);
  CAF_CHECK_EQUAL(answer_to("GET / HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"), 413u);
}

CAF_TEST(garbage is refused) {
  CAF_CHECK_EQUAL(answer_to("\x16\x03\x01\x02\x01\r\n\r\n"), 400u); // TLS
  CAF_CHECK_EQUAL(answer_to("hello\r\n\r\n"), 400u);
  CAF_CHECK_EQUAL(answer_to("GET /\r\n\r\n"), 400u);
  CAF_CHECK_EQUAL(answer_to("GET / HTTP/9.9\r\nHost: localhost\r\n\r\n"), 400u);
  CAF_CHECK_EQUAL(answer_to("GET / HTTP/1.1\r\nHost localhost\r\n\r\n"), 400u);
  CAF_CHECK_EQUAL(answer_to("GET / HTTP/1.1\r\nHo st: localhost\r\n\r\n"), 400u);
  for (const std::string target : {"ftp://localhost/", "http:///", "http://ada@localhost/", "localhost/"})
    CAF_CHECK_EQUAL(answer_to("GET " + target + " HTTP/1.1\r\nHost: localhost\r\n\r\n"), 400u);
  CAF_CHECK_EQUAL(answer_to("GET / HTTP/1.1\r\nHost: localhost\r\nContent-Length: x\r\n\r\n"), 400u);
  CAF_CHECK_EQUAL(answer_to("GET / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n"),
                  400u);
}

CAF_TEST(one host is named and it is this one) {
  CAF_CHECK_EQUAL(answer_to("GET / HTTP/1.1\r\n\r\n"), 400u);
  CAF_CHECK_EQUAL(answer_to("GET / HTTP/1.1\r\nHost: localhost\r\nHost: localhost\r\n\r\n"), 400u);
  CAF_CHECK_EQUAL(answer_to("GET / HTTP/1.1\r\nHost: evil.example\r\n\r\n"), 403u);
  CAF_CHECK_EQUAL(answer_to("GET / HTTP/1.0\r\nHost: evil.example\r\n\r\n"), 403u);
  CAF_CHECK_EQUAL(answer_to("GET http://evil.example/ HTTP/1.1\r\nHost: localhost\r\n\r\n"), 403u);
}

CAF_TEST(a header has a largest size) {
  client one;
  CAF_CHECK_EQUAL(one.send("GET / HTTP/1.1\r\nHost: localhost\r\n"), 0u);
  unsigned status = 0;
  std::size_t sent = 0;
  for (int i = 0; i < 10'000 && status == 0; ++i) {
    auto line = "X-Filler-" + std::to_string(i) + ": " + std::string(1000, 'x') + "\r\n";
    sent += line.size();
    status = one.send(line);
  }
  CAF_CHECK_EQUAL(status, 431u);
  CAF_CHECK(sent < 12'000);
  CAF_CHECK(one.closes());
  // The rest of ten megabytes is thrown away.
  CAF_CHECK_EQUAL(one.send(std::string(10'000'000, 'x')), 0u);
  CAF_CHECK_EQUAL(answer_to("GET /" + std::string(9'000, 'x')), 431u);
  CAF_CHECK_EQUAL(answer_to(std::string(10'000'000, 'x')), 431u);
}

CAF_TEST(a large bearer token has a limit of its own) {
  auto with_token = [](std::size_t size) {
    return "GET / HTTP/1.1\r\nAUTHORIZATION: Bearer " + std::string(size, 'x') + "\r\nHost: localhost\r\n\r\n";
  };
  for (std::size_t size : {9'000u, 60'000u}) {
    client one;
    auto text = with_token(size);
    CAF_CHECK_EQUAL(one.send(text.substr(0, size - 100)), 0u);
    CAF_CHECK_EQUAL(one.send(text.substr(size - 100)), 0u);
    CAF_CHECK_EQUAL(one.session.take_request().value().header("authorization").size(), size + 7);
  }
  CAF_CHECK_EQUAL(answer_to(with_token(70'000)), 431u);
}

CAF_TEST(a client that sends a byte a second is answered 408) {
  client one;
  unsigned status = 0;
  std::size_t sent = 0;
  while (status == 0 && sent < simple.size()) {
    status = one.send(std::string_view{simple}.substr(sent++, 1));
    if (status == 0)
      status = one.tick(1'000);
  }
  CAF_CHECK_EQUAL(status, 408u);
  CAF_CHECK(sent <= 12);
  CAF_CHECK(one.closes());
}

CAF_TEST(a client that says nothing is let go without a word) {
  client one;
  CAF_CHECK_EQUAL(one.tick(59'000), 0u);
  CAF_CHECK(!one.closes());
  CAF_CHECK_EQUAL(one.tick(2'000), 0u);
  CAF_CHECK(one.session.is_aborted());
}

CAF_TEST(a client that does not read is given up) {
  client one;
  one.session.receive(simple);
  CAF_REQUIRE(one.session.take_request().has_value());
  one.session.respond({200, "text/plain", std::string(100'000, 'x')});
  CAF_CHECK(one.session.output().size() > 100'000);
  // It takes a byte a second: it moves, but not for ever.
  int seconds = 0;
  while (!one.session.is_aborted() && seconds < 1'000) {
    one.session.consume(1);
    one.clock.advance_ms(1'000);
    one.session.tick();
    ++seconds;
  }
  CAF_CHECK(seconds >= 60);
  CAF_CHECK(seconds <= 62);
  client two;
  two.session.receive(simple);
  CAF_REQUIRE(two.session.take_request().has_value());
  two.session.respond({});
  CAF_CHECK(!two.session.output().empty());
  two.clock.advance_ms(11'000);
  two.session.tick();
  CAF_CHECK(two.session.is_aborted());
}

CAF_TEST(a page that is never made is answered 504) {
  client one;
  one.send(simple);
  CAF_REQUIRE(one.session.take_request().has_value());
  CAF_CHECK_EQUAL(one.tick(14'000), 0u);
  CAF_CHECK_EQUAL(one.tick(2'000), 504u);
  one.session.respond({}); // too late
  CAF_CHECK_EQUAL(one.status(), 0u);
}

CAF_TEST(a client that sends far ahead is paused and gets every response) {
  client one;
  int sent = 0;
  int answered = 0;
  while (answered < 2'000) {
    for (; sent < 2'000 && one.session.wants_input(); ++sent)
      one.session.receive(simple);
    CAF_REQUIRE((sent - answered) * std::ssize(simple) < 17'000);
    CAF_REQUIRE(one.session.take_request().has_value());
    one.session.respond({});
    CAF_REQUIRE(one.status() == 200);
    ++answered;
  }
  CAF_CHECK(!one.session.is_aborted());
}

CAF_TEST(random bytes never do more than end the connection) {
  random_source random{7};
  for (int round = 0; round < 2'000; ++round) {
    client one;
    auto text = simple;
    auto changes = 1 + random.next() % 8;
    for (std::uint64_t i = 0; i < changes; ++i) {
      auto at = random.next() % text.size();
      switch (random.next() % 3) {
      case 0:
        text[at] = static_cast<char>(random.next());
        break;
      case 1:
        text.erase(at, 1 + random.next() % 4);
        break;
      default:
        text.insert(at, 1 + random.next() % 4, static_cast<char>(random.next()));
      }
      if (text.empty())
        text.assign(1, '\r');
    }
    auto status = one.send(text);
    CAF_CHECK(status == 0 || (status >= 400 && status < 500));
    CAF_CHECK(status == 0 || one.closes());
  }
}

namespace {

const std::string post_start = "POST /v2/topics/create HTTP/1.1\r\nHost: localhost:9644\r\n";
const std::string json_post = post_start + "Content-Type: Application/JSON; charset=utf-8\r\n";

} // namespace

CAF_TEST(a post is taken once its body is complete) {
  client one;
  CAF_CHECK_EQUAL(one.send(json_post + "Origin: http://localhost:9644\r\nContent-Length: 4\r\n\r\n{ "), 0u);
  CAF_CHECK(!one.session.take_request());
  one.send(" }" + simple);
  auto request = one.session.take_request().value();
  CAF_CHECK(request.method == "POST" && is_addressed_locally(request));
  CAF_CHECK_EQUAL(request.body, "{  }");
  one.session.respond({});
  CAF_CHECK_EQUAL(one.status(), 200u);
  CAF_CHECK(one.session.take_request().value().path == "/health");
}

CAF_TEST(a post must be small and prompt JSON from the same origin) {
  CAF_CHECK_EQUAL(answer_to(post_start + "Content-Type: text/plain; application/json\r\nContent-Length: 2\r\n\r\n{}"),
                  415u);
  client chunked;
  CAF_CHECK_EQUAL(chunked.send(json_post + "Transfer-Encoding: chunked\r\n\r\n1\r\n{\r\n1\r\n}\r\n0\r\n\r\n"), 0u);
  CAF_CHECK_EQUAL(chunked.session.take_request().value().body, "{}");
  CAF_CHECK_EQUAL(answer_to(json_post + "Content-Length: 1048577\r\n\r\n"), 413u);
  for (auto header : {"Origin: null", "Origin: http://localhost:3000", "Sec-Fetch-Site: same-site"})
    CAF_CHECK_EQUAL(answer_to(json_post + header + "\r\nContent-Length: 2\r\n\r\n{}"), 403u);
  client slow;
  slow.send(json_post + "Content-Length: 2\r\n\r\n{");
  CAF_CHECK_EQUAL(slow.tick(10'001), 408u);
  CAF_CHECK(!slow.session.take_request());
}
