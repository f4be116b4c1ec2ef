#define CAF_SUITE config_listener_security
#include "caf/test/unit_test.hpp"

#include "config/node/admin_listener.hpp"
#include "config/node/listener_security.hpp"
#include "tests/support/one_node_options.hpp"

using namespace troupe::config;

namespace {

checked<node_options> parsed(const std::string& text, std::vector<std::string> listeners = {}) {
  overrides changes;
  changes.listeners = std::move(listeners);
  return parse_node_options(text, "node.toml", changes);
}

bool is_refused(const checked<node_options>& node, const std::string& cause) {
  return !node && node.error().front().message().find(cause) != std::string::npos;
}

const std::string certificate = "ssl_certificate_file = 's.pem'\n";

} // namespace

CAF_TEST(listeners are named after their protocol) {
  std::string names;
  auto node = parsed(certificate, {"[::1]:1", "sasl_ssl://[::1]:2", "[::1]:3", "SSL://[::1]:4,name=Outside"}).value();
  for (const auto& listener : effective_listeners(node))
    names += listener.name + ' ';
  CAF_CHECK_EQUAL(names, "PLAINTEXT SASL_SSL PLAINTEXT1 OUTSIDE ");
}

CAF_TEST(an exposed listener needs encryption and authentication) {
  CAF_CHECK(parsed(certificate + "security_protocol = 'SASL_SSL'", {"10.0.0.1:1"}).has_value());
  CAF_CHECK(parsed(certificate + "ssl_ca_file = 'c'\nssl_client_auth = 'required'", {"SSL://10.0.0.1:1"}).has_value());
  CAF_CHECK(is_refused(parsed(certificate, {"SSL://10.0.0.1:1"}), "without authentication"));
  CAF_CHECK(is_refused(parsed("", {"SASL_PLAINTEXT://10.0.0.1:1"}), "without encryption"));
  CAF_CHECK(parsed("", {"SASL_PLAINTEXT://10.0.0.1:1,insecure"}).has_value());
}

CAF_TEST(wrong settings are named) {
  CAF_CHECK(is_refused(parsed("listen = 'TLS://[::1]:1'"), "it must be PLAINTEXT, SSL"));
  CAF_CHECK(is_refused(parsed("security_protocol = 'SSL'"), "needs ssl_certificate_file"));
  CAF_CHECK(is_refused(parsed("admin_listener = '10.0.0.1:1,tls'"), "needs ssl_certificate_file"));
  CAF_CHECK(is_refused(parsed(certificate + "ssl_client_auth = 'required'", {"SSL://[::1]:1"}), "need ssl_ca_file"));
  CAF_CHECK(is_refused(parsed(certificate + "ssl_client_auth = 'yes'", {"SSL://[::1]:1"}), "none, requested or"));
  CAF_CHECK(is_refused(parsed("", {"[::1]:1,name=a", "[::1]:2,name=A"}), "two listeners have the name A"));
  CAF_CHECK(is_refused(parsed("", {"[::1]:1,name=peer"}), "reserved"));
  CAF_CHECK(is_refused(parsed("max_connections_per_ip_overrides = 'host:1'"), "write IP:COUNT"));
}

CAF_TEST(overrides match any spelling of an address) {
  std::map<std::string, std::size_t> wanted{{"10.0.0.1", 0}, {"fd00::1", 5}};
  CAF_CHECK(parse_connection_overrides("::ffff:10.0.0.1:0, [FD00:0::1]:5") == wanted);
}

CAF_TEST(the admin listener is no way around a login) {
  auto node = parsed("security_protocol = 'SASL_PLAINTEXT'").value();
  CAF_CHECK(admin_requires_login({}, client_rules_of(node)));
  CAF_CHECK(admin_requires_login({.insecure = true}, client_rules_of(node)));
  node.authorizer_enable = true; // it denies anonymous clients
  CAF_CHECK(!admin_requires_login({.insecure = true}, client_rules_of(node)));
  node.listeners.clear();
  CAF_CHECK(admin_requires_login({}, client_rules_of(node)));
  CAF_CHECK(!admin_requires_login({}, {}));
  CAF_CHECK(admin_requires_login({.tls = true}, {}));
}
