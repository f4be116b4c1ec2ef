#include "actors/application/registry_discovery.hpp"

#include "runtime/wire/find_schema_registry.hpp"

#include <troupe/kafka_request.hpp>

namespace troupe::detail {

namespace {

constexpr std::int64_t discovery_timeout_ms = 5'000;

result<registry_address> ask_for_registry(const cluster_access& cluster, const security::client_security& login) {
  if (!cluster.own_threads) // the response needs the thread that would wait for it
    return fail(errc::invalid_config, "a node in one thread, such as a test_node, has none: use a test_cluster");
  auto found = client::call<wire::find_schema_registry_response>(cluster, client::destination::any_broker(),
                                                                 wire::find_schema_registry_request{},
                                                                 {.timeout_ms = discovery_timeout_ms});
  if (!found && found.error() != errc::unsupported_version)
    return fail(found.error() == errc::authentication_failed ? errc::authentication_failed : errc::io_error,
                "cannot ask a broker for its address: " + found.error().detail);
  if (!found || found->urls.empty())
    return fail(errc::invalid_config, "the brokers name none: set the node option schema_registry_listener, or call "
                                      "use_schema_registry() on the cluster");
  if (!found->is_built_in)
    return registry_address{found->urls};
  // A SASL_PLAINTEXT client with PLAIN or a token already sends its secret in the clear. One with SCRAM does not.
  auto is_sent_in_clear = login.protocol == security::security_protocol::sasl_plaintext
                          && (login.mechanism == security::sasl_mechanism::plain
                              || login.mechanism == security::sasl_mechanism::oauthbearer);
  return registry_address{.urls = found->urls, .security = login, .allows_cleartext_login = is_sent_in_clear};
}

} // namespace

std::shared_ptr<registry_link> registry_named_by(std::weak_ptr<const cluster_access> cluster,
                                                 security::client_security login) {
  return std::make_shared<registry_link>([cluster = std::move(cluster), login = std::move(login)] {
    if (auto access = cluster.lock())
      return ask_for_registry(*access, login);
    return result<registry_address>{fail(errc::shutting_down, "its cluster is closed")};
  });
}

} // namespace troupe::detail
