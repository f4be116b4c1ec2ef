#define CAF_SUITE tls_channel
#include "caf/test/unit_test.hpp"

#include "runtime/base/random.hpp"
#include "runtime/net/tls_channel.hpp"
#include "runtime/security/certificates.hpp"

using namespace troupe;

namespace {

constexpr security::validity one_day{-60, 86'400};

struct fixture {
  /// Sends `text` to a server that echoes it, in pieces of random sizes. Returns the echo or the first error.
  std::string echo(const std::string& host, const std::string& text = "hello") {
    net::tls_channel client{net::tls_context::load(client_settings).value()->connecting(host)};
    net::tls_channel server{net::tls_context::load(server_settings).value()->accepting()};
    std::string echoed;
    client.send(text);
    while (!client.output().empty() || !server.output().empty()) {
      auto moved = server.receive(piece_of(client), [&](auto data) { server.send(data); });
      if (moved)
        moved = client.receive(piece_of(server), [&](auto data) { echoed += data; });
      if (!moved)
        return moved.error().detail;
    }
    subject = server.peer_subject() ? server.peer_subject()->openssl : "none";
    return echoed;
  }

  std::string piece_of(net::tls_channel& from) {
    auto& out = from.output();
    auto size = std::min<std::size_t>(out.size(), 1 + random.below(random.below(2) == 0 ? 7 : 40'000));
    std::string piece(out.begin(), out.begin() + static_cast<std::ptrdiff_t>(size));
    out.erase(out.begin(), out.begin() + static_cast<std::ptrdiff_t>(size));
    return piece;
  }

  random_source random{3};
  security::key_pair ca = security::make_authority("test", one_day).value();
  security::key_pair own = security::make_server_certificate(ca, {"broker.example", "10.0.0.1"}, one_day).value();
  net::tls_settings server_settings{own.certificate, own.key, ca.certificate, net::peer_verification::requested};
  net::tls_settings client_settings{.ca = ca.certificate};
  std::string subject;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tls_channel_tests, fixture)

CAF_TEST(data survives any fragmentation) {
  for (int round = 0; round < 20; ++round) {
    std::string text(random.below(100'000), '\0');
    for (auto& c : text)
      c = static_cast<char>(random.next());
    CAF_CHECK(echo("broker.example", text) == text);
  }
}

CAF_TEST(a client verifies the host and the authority) {
  CAF_CHECK_EQUAL(echo("10.0.0.1"), "hello");
  CAF_CHECK_EQUAL(echo("10.0.0.2"), "its certificate is invalid: IP address mismatch");
  CAF_CHECK_EQUAL(echo("other.example"), "its certificate is invalid: hostname mismatch");
  client_settings.verify_host = false;
  CAF_CHECK_EQUAL(echo("other.example"), "hello");
  client_settings.ca = security::make_authority("other", one_day)->certificate;
  CAF_CHECK(echo("broker.example").starts_with("its certificate is invalid"));
}

CAF_TEST(a client certificate is optional or required) {
  CAF_CHECK_EQUAL(echo("10.0.0.1"), "hello");
  CAF_CHECK_EQUAL(subject, "none");
  server_settings.verify = net::peer_verification::required;
  CAF_CHECK_EQUAL(echo("10.0.0.1"), "it shows no certificate");
  auto identity = security::make_client_certificate(ca, "bob,O=admins", one_day).value();
  client_settings.certificate = identity.key + identity.certificate;
  CAF_CHECK_EQUAL(echo("10.0.0.1"), "hello");
  CAF_CHECK_EQUAL(subject, "CN=bob\\,O=admins");
}

CAF_TEST(PEM may have a byte order mark and CRLF) {
  for (auto* pem : {&server_settings.certificate, &server_settings.key, &client_settings.ca})
    for (auto c : std::exchange(*pem, "\xef\xbb\xbf"))
      *pem += c == '\n' ? "\r\n" : std::string(1, c);
  CAF_CHECK_EQUAL(echo("10.0.0.1"), "hello");
}

CAF_TEST(an error names a wrong key without showing it) {
  server_settings.key = ca.key;
  auto loaded = net::tls_context::load(server_settings);
  CAF_REQUIRE(!loaded);
  CAF_CHECK(loaded.error().detail.find("from the configuration: it does not match") != std::string::npos);
}

CAF_TEST_FIXTURE_SCOPE_END()
