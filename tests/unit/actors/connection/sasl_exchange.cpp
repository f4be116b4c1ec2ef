#define CAF_SUITE sasl_exchange
#include "tests/unit/actors/connection/secured_session.hpp"

#include "actors/remote/link_security.hpp"
#include "runtime/wire/api_versions.hpp"
#include "runtime/wire/metadata.hpp"
#include "runtime/wire/sasl.hpp"

using namespace troupe;

namespace {

constexpr int unsupported_mechanism = 33;
constexpr int illegal_state = 34;
constexpr int authentication_failed = 58;

std::string plain_token(const std::string& user, const std::string& password = "secret") {
  return '\0' + user + '\0' + password;
}

struct fixture : secured_session {
  fixture() { connect(); }

  void connect(bool is_private = true) {
    reconnect();
    session->require_sasl({.reauthenticate_ms = 1'000}, is_private);
  }
  wire::sasl_handshake_response handshake(const char* mechanism = "PLAIN", wire::api_version at = 1) {
    return call<wire::sasl_handshake_response>(wire::sasl_handshake_request{mechanism}, at);
  }
  void send_token(const std::string& token) { send(wire::sasl_authenticate_request{bytes::copy_of(token)}, 2); }
  wire::sasl_authenticate_response outcome() { return take<wire::sasl_authenticate_response>(); }
  void log_in(const std::string& token = plain_token("alice")) {
    CAF_REQUIRE_EQUAL(handshake().error_code, 0);
    send_token(token);
  }
  bool is_served() {
    send(wire::metadata_request{}, 9);
    return has_answer() && take<wire::metadata_response>().brokers.size() == 1;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(sasl_exchange_tests, fixture)

CAF_TEST(only ApiVersions is served before a login) {
  CAF_CHECK_EQUAL(call<wire::api_versions_response>(wire::api_versions_request{}, 3).error_code, 0);
  CAF_CHECK(!is_served() && session->failed());
  connect();
  send_token(plain_token("alice"));
  CAF_CHECK_EQUAL(outcome().error_code, illegal_state);
  CAF_CHECK(session->failed());
}

CAF_TEST(a listener without SASL refuses the handshake) {
  reconnect();
  CAF_CHECK_EQUAL(handshake().error_code, illegal_state);
}

CAF_TEST(PLAIN needs a private connection and Kerberos is never offered) {
  CAF_CHECK_EQUAL(handshake("GSSAPI").error_code, unsupported_mechanism);
  connect(false);
  auto response = handshake();
  CAF_CHECK_EQUAL(response.error_code, unsupported_mechanism);
  CAF_CHECK_EQUAL(response.mechanisms, (std::vector<std::string>{"SCRAM-SHA-256", "SCRAM-SHA-512"}));
  CAF_CHECK(session->failed());
}

CAF_TEST(a wrong password is reported after a delay) {
  log_in(plain_token("alice", "wrong"));
  advance(99);
  CAF_CHECK(!has_answer() && !session->wants_input());
  advance(1);
  CAF_CHECK_EQUAL(outcome().error_code, authentication_failed);
  CAF_CHECK(session->failed());
}

CAF_TEST(a session expires unless it is renewed) {
  for (int round = 0; round < 2; ++round) {
    log_in();
    CAF_CHECK_EQUAL(outcome().session_lifetime_ms, 1'000);
    advance(999);
    CAF_CHECK(is_served());
  }
  CAF_CHECK(session->environment().principal == security::principal::of_user("alice", "127.0.0.9"));
  advance(1);
  CAF_CHECK(!is_served() && session->failed());
}

CAF_TEST(renewing changes neither the user nor the mechanism) {
  log_in();
  outcome();
  log_in(plain_token("bob"));
  advance(100);
  CAF_CHECK_EQUAL(outcome().error_code, authentication_failed);
  connect();
  log_in();
  outcome();
  CAF_CHECK_EQUAL(handshake("SCRAM-SHA-256").error_code, unsupported_mechanism);
  CAF_CHECK(session->failed());
}

CAF_TEST(tokens are bare frames after handshake version 0) {
  CAF_CHECK_EQUAL(handshake("PLAIN", 0).error_code, 0);
  auto token = plain_token("alice");
  session->receive(std::string(3, '\0') + static_cast<char>(token.size()) + token);
  CAF_CHECK(has_answer() && std::exchange(out, {}) == std::vector<char>(4, '\0'));
  CAF_CHECK(is_served());
}

CAF_TEST(the client renews its session without losing a request) {
  using enum security::sasl_mechanism;
  for (auto mechanism : {scram_sha_256, scram_sha_512, plain}) {
    connect();
    int answered = 0;
    int logins = 0;
    std::optional<remote::sasl_login> login;
    remote::pipeline client{{}, clock.now_ns};
    login.emplace(client, security::client_security{.protocol = security::security_protocol::sasl_ssl,
                                                    .mechanism = mechanism,
                                                    .username = "alice",
                                                    .password = "secret"});
    for (int step = 0; step < 60; ++step, advance(50)) {
      client.submit(remote::make_call<wire::metadata_response>(wire::metadata_request{}, {},
                                                               [&](auto response) { answered += response ? 1 : 0; }));
      if (login->take_due(clock.now_ns)) {
        login->start({}, clock.now_ns);
        ++logins;
      }
      std::vector<char> requests;
      std::vector<char> responses;
      client.drain(requests, limits::mib, clock.now_ns);
      session->receive({requests.data(), requests.size()});
      session->drain(responses, limits::mib);
      CAF_REQUIRE(client.receive({responses.data(), responses.size()}, clock.now_ns));
    }
    CAF_CHECK_EQUAL(answered, 60);
    CAF_CHECK_EQUAL(logins, 4);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
