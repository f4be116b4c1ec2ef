#include <troupe/client_security.hpp>

#include "runtime/security/text.hpp"

namespace troupe::security {

namespace {

constexpr std::string_view protocol_names[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
constexpr std::string_view mechanism_names[] = {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "OAUTHBEARER"};

} // namespace

std::string_view name(security_protocol protocol) { return protocol_names[static_cast<std::size_t>(protocol)]; }

std::string_view name(sasl_mechanism mechanism) { return mechanism_names[static_cast<std::size_t>(mechanism)]; }

std::optional<security_protocol> parse_protocol(std::string_view text) {
  return parse_name<security_protocol>(protocol_names, text);
}

std::optional<sasl_mechanism> parse_mechanism(std::string_view text) {
  return parse_name<sasl_mechanism>(mechanism_names, text);
}

result<void> validate(const client_security& settings) {
  if (settings.certificate_pem.empty() != settings.key_pem.empty())
    return fail(errc::invalid_config, "a client certificate and its private key must be given together");
  if (!uses_sasl(settings.protocol))
    return {};
  if (settings.mechanism == sasl_mechanism::oauthbearer && !settings.token)
    return fail(errc::invalid_config, "OAUTHBEARER needs a token source (sasl.oauthbearer.token.endpoint.url)");
  if (settings.mechanism != sasl_mechanism::oauthbearer && (settings.username.empty() || settings.password.empty()))
    return fail(errc::invalid_config, std::string{name(settings.mechanism)} + " needs a user name and a password");
  return {};
}

} // namespace troupe::security
