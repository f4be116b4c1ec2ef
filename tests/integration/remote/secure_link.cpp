#define CAF_SUITE secure_link
#include "caf/test/unit_test.hpp"

#include "tests/integration/peer/test_certificates.hpp"
#include "tests/integration/remote/asker.hpp"
#include "tests/integration/remote/relay.hpp"

#include "actors/remote/link.hpp"
#include <troupe/embedded_node.hpp>
#include <troupe/group_member.hpp>
#include <troupe/remote_cluster.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// A SASL_SSL node that also requires a client certificate.
struct fixture {
  fixture() {
    CAF_REQUIRE(node.start());
    auto identity = security::make_client_certificate(ca, "app", peer::good_for_a_day).value();
    client = {security::security_protocol::sasl_ssl, ca.certificate, identity.certificate, identity.key};
    client.username = "alice";
    client.password = "secret";
  }

  embedded_options options() const {
    auto own = security::make_server_certificate(ca, {"127.0.0.1"}, peer::good_for_a_day).value();
    embedded_options wanted{.listen = true, .log_level = "error"};
    wanted.node.ssl_certificate_file = files.write("server.pem", own.certificate + own.key);
    wanted.data_directory = wanted.node.ssl_certificate_file + ".data";
    wanted.node.ssl_ca_file = files.write("ca.pem", ca.certificate);
    wanted.node.ssl_client_auth = "required";
    wanted.node.security_protocol = "SASL_SSL";
    wanted.node.bootstrap_user = "alice";
    wanted.node.bootstrap_password_file = files.write("password", "secret");
    wanted.node.listeners[0].port = server.port;
    wanted.node.journal_file_bytes = 32 << 20;
    return wanted;
  }

  /// Opens a link after `change` to the settings, and checks why it fails.
  void check_failure(const std::function<void(security::client_security&)>& change, errc code, const char* cause) {
    auto settings = client;
    change(settings);
    caf::scoped_actor self{node.system()};
    remote::link_settings wanted;
    wanted.server = server;
    wanted.options.security = std::make_shared<remote::link_security>(settings);
    wanted.owner = caf::actor_cast<caf::actor>(self);
    auto link = remote::open_link(node.system(), wanted);
    self->receive(
        [&](const remote::link_trouble& trouble) {
          CAF_MESSAGE(trouble.why);
          CAF_CHECK(trouble.code == code && trouble.why.find(cause) != std::string::npos);
        },
        caf::after(20s) >> [] { CAF_FAIL("the link has not failed"); });
  }

  peer::test_certificates files;
  security::key_pair ca = security::make_authority("test", peer::good_for_a_day).value();
  net::address server{"127.0.0.1", test::free_port()};
  embedded_node node{options()};
  security::client_security client;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(secure_link_tests, fixture)

CAF_TEST(a client writes over TLS and SASL) {
  remote::remote_options wanted;
  wanted.servers = {server.to_string()};
  wanted.security = client;
  remote::remote_cluster cluster{node.system(), wanted};
  CAF_REQUIRE(cluster.wait(20s));
  test::asker asker{node.system(), cluster.access()};
  CAF_REQUIRE(asker.create("t") == errc::none);
  for (int i = 0; i < 5; ++i)
    CAF_CHECK_EQUAL(asker.append("t", std::string(900'000, 'x')).base_offset.value(), i);
}

CAF_TEST(waiting for a cluster ends when it rejects the password) {
  client.password = "wrong";
  remote::remote_cluster cluster{node.system(), {.servers = {server.to_string()}, .security = client}};
  auto reached = cluster.wait(1h);
  CAF_CHECK(!reached && reached.error() == errc::authentication_failed);
}

CAF_TEST(a group member fails when the cluster rejects the password) {
  client.password = "wrong";
  remote::remote_cluster cluster{node.system(), {.servers = {server.to_string()}, .security = client}};
  caf::scoped_actor self{node.system()};
  auto member = client::spawn_group_member(node.system(), cluster.access(), {.group_id = "g", .topics = {"t"}},
                                           caf::actor_cast<client::group_listener>(self));
  CAF_REQUIRE(member.has_value());
  self->receive([](const client::group_failed& notice) { CAF_CHECK(notice.why == errc::authentication_failed); },
                caf::after(20s) >> [] { CAF_FAIL("the member has not failed"); });
}

CAF_TEST(a link says why it cannot log in) {
  constexpr auto rejected = errc::authentication_failed;
  check_failure([](auto& s) { s.password = "wrong"; }, rejected, "SASL authentication failed");
  check_failure([](auto& s) { s.ca_pem = s.certificate_pem; }, rejected, "its certificate is invalid");
  check_failure([](auto& s) { s.certificate_pem.clear(); }, rejected, "certificate required");
  check_failure([](auto& s) { s.protocol = {}; }, errc::io_error, "security.protocol");
  client.token = [] { return result<std::string>{"token"}; };
  check_failure([](auto& s) { s.mechanism = security::sasl_mechanism::oauthbearer; }, rejected,
                "has not enabled OAUTHBEARER");
}

CAF_TEST_FIXTURE_SCOPE_END()
