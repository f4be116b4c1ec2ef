// The parsers of runtime/security. The first byte picks one. No input logs in, because no credential is known to it.
#include "runtime/base/strings.hpp"
#include "runtime/net/ip_range.hpp"
#include "runtime/security/authorizer.hpp"
#include "runtime/security/config_providers.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/principal_mapper.hpp"
#include "runtime/security/properties.hpp"
#include "runtime/security/sasl_client.hpp"
#include "runtime/security/text.hpp"
#include "runtime/security/token_validator.hpp"
#include <troupe/check.hpp>

using namespace troupe;
using namespace troupe::security;

namespace {

void exchange(sasl_mechanism mechanism, std::string_view lines) {
  static const auto tokens =
      token_validator::parse(R"({"keys":[{"kty":"RSA","e":"AQAB","n":")" + std::string(344, 'x') + R"("}]})",
                             {"idp", {"kafka"}})
          .value();
  metadata::security_image image;
  image.replay(metadata::credential_record{"user", scram_hash::sha_256, scram_credential{"salt", "stored", "key", 1}});
  sasl_server server{mechanism, tokens, "S"};
  sasl_client client{{.mechanism = mechanism, .username = "user", .password = "password"}, "C"};
  for (auto message : strings::split(lines, '\n')) {
    CHECK(server.step(message, image, {}).outcome != sasl_step::status::success);
    auto next = client.step(message);
    CHECK(next || next.error() == errc::authentication_failed);
  }
}

void read_configuration(std::string_view text) {
  for (const auto& [key, entry] : parse_properties(text))
    CHECK(entry.value.size() <= 2 * entry.verbatim.size()); // a byte of Latin-1 becomes two
  const provider_sources sources{[](const std::string& name) { return std::optional{name}; },
                                 [text](const std::string&) { return result<std::string>{text}; }};
  if (const auto resolved = resolve_config_providers("file", parse_properties(text), sources))
    CHECK(resolved->size() == parse_properties(text).size());
  if (const auto found = parse_secret(text, "file"))
    CHECK(!found->empty() && text.find(found->reveal()) != text.npos);
  static_cast<void>(parse_jaas_options(text));
  static_cast<void>(parse_jaas_users(text));
  static_cast<void>(parse_super_users(std::string{text}));
  static_cast<void>(token_validator::parse(text, {}));
  if (auto mapper = principal_mapper::parse(text))
    CHECK(!mapper->principal_of({"CN=alice,O=a\\=b", "CN=alice,O=a=b"}, "").value_or(principal{}).user().empty());
  if (net::is_ip_range(text))
    CHECK(net::is_in_range(text, text));
  CHECK(from_base64(to_base64(text)) == text);
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0)
    return 0;
  std::string_view text{reinterpret_cast<const char*>(data) + 1, size - 1};
  if (data[0] % 8 < 4)
    exchange(static_cast<sasl_mechanism>(data[0] % 8), text);
  else
    read_configuration(text);
  return 0;
}
