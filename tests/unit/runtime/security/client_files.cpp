#define CAF_SUITE client_files
#include "caf/test/unit_test.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/security/config_providers.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/openssl_handles.hpp"
#include "runtime/security/text.hpp"
#include "runtime/security/token_assertion.hpp"
#include "runtime/security/token_signature.hpp"
#include "tests/support/check_contains.hpp"

using namespace troupe;
using namespace troupe::security;
using namespace std::string_literals;

namespace {

std::string secret_in(std::string_view content) {
  const auto found = parse_secret(content, "f");
  return found ? found->reveal() : found.error().detail;
}

/// The password, or the error.
std::string provided(const std::string& password, const std::string& more = "") {
  const std::string package = "org.apache.kafka.common.config.provider.";
  const auto text = "sasl.password=" + password + "\nconfig.providers=env, F,dir,vault\ngroup.id=${env:UNSET}"
                    + "\nconfig.providers.env.class=" + package + "EnvVarConfigProvider\nconfig.providers.F.class="
                    + package + "FileConfigProvider\nconfig.providers.dir.class=" + package
                    + "DirectoryConfigProvider\nconfig.providers.vault.class=com.example.Vault\n" + more;
  const provider_sources sources{
      [](const std::string& name) { return name == "A" ? std::optional{"a${env:A}"s} : std::nullopt; },
      [](const std::string& path) { return result<std::string>{"Key=" + path + "\r\n"}; }};
  auto resolved = resolve_config_providers("f", parse_properties(text), sources);
  return resolved ? (*resolved)["sasl.password"].verbatim : resolved.error().detail;
}

std::string refusal_of(const std::string& setting) {
  const auto read =
      to_client_properties("f", parse_properties("security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\n"
                                                 "sasl.oauthbearer.token.endpoint.url=https://127.0.0.1/\n"
                                                 + setting));
  return read ? "accepted" : read.error().detail;
}

} // namespace

CAF_TEST(a secret loses only a byte order mark and the blanks around it) {
  for (const std::string text : {"сигнал", "«a b»", "\xEF\xBC\x81"})
    for (const auto& content : {text, "\xEF\xBB\xBF" + text + "\r\n", " " + text + " \t\n\n"})
      CAF_CHECK_EQUAL(secret_in(content), text);
  for (const auto& content : {"\xFF\xFE\x41\x04"s, "\xFE\xFF\0a"s, "a\0b\0"s})
    CHECK_CONTAINS(secret_in(content), "UTF-16");
  CAF_CHECK_EQUAL(secret_in("\xEF\xBB\xBF \n"), "f is empty");
}

CAF_TEST(a properties file may be Latin 1) {
  for (const auto* text : {"a=pa\xDF", "a=paß", "a=pa\\u00df"})
    CAF_CHECK_EQUAL(std::string{parse_properties(text).at("a").value}, "paß");
}

CAF_TEST(a JAAS entry may have comments) {
  const auto options = parse_jaas_options("/* a */ x.Module /*b*/ required // c=1\n d=\"//e\" /* f=\"2\" */; // g");
  CAF_CHECK(options.value() == (std::map<std::string, std::string>{{"d", "//e"}}));
  CAF_CHECK(!parse_jaas_options("x.Module required a=1 /* b") && !parse_jaas_options("x.Module required a=;"));
}

CAF_TEST(a config provider works or the error names it) {
  CAF_CHECK_EQUAL(provided("<${env:A}|${other:B}|${F:/p:Key}|${dir:/d:n}>"), "<a${env:A}|${other:B}|/p|Key=/d/n>");
  CHECK_CONTAINS(provided("${env:B}"),
                 "f:1: sasl.password: config provider env: the environment variable B is not set");
  CHECK_CONTAINS(provided("${F:/p:other}"), "/p has no key other");
  CHECK_CONTAINS(provided("${vault:a:b}"), "com.example.Vault is not supported");
  CHECK_CONTAINS(provided("${file:/p:Key}"), "list it in config.providers");
  CHECK_CONTAINS(provided("${env:A}", "config.providers.env.param.allowlist.pattern=B.*"), "allowlist.pattern");
  CHECK_CONTAINS(provided("${F:/p/../q:Key}", "config.providers.F.param.allowed.paths=/p"),
                 "outside its allowed.paths");
}

CAF_TEST(a login setting that cannot work is named) {
  for (const std::string key : {"sasl.login.callback.handler.class", "sasl.oauthbearer.jwt.retriever.class",
                                "sasl.oauthbearer.extensions", "sasl.oauthbearer.grant.type", "ssl.crl.location",
                                "sasl.oauthbearer.assertion.claim.iss", "sasl.oauthbearer.assertion.private.key.file"})
    CHECK_CONTAINS(refusal_of(key + "=com.example.Missing"), "f:4: " + key);
  CHECK_CONTAINS(refusal_of("sasl.jaas.config=x.Module required extension_pool=\"1\";"), "extension_pool");
  CAF_CHECK_EQUAL(refusal_of("sasl.login.callback.handler.class=org.apache.kafka.Handler"), "accepted");
}

CAF_TEST(an assertion has its claims and a valid signature) {
  for (const std::string algorithm : {"ES256", "RS256"}) {
    const key_ptr key{algorithm == "ES256" ? EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")
                                           : EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", std::size_t{2048})};
    const memory_ptr private_pem{BIO_new(BIO_s_mem())};
    const memory_ptr public_pem{BIO_new(BIO_s_mem())};
    PEM_write_bio_PrivateKey(private_pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    PEM_write_bio_PUBKEY(public_pem.get(), key.get());
    assertion_settings settings{.algorithm = algorithm, .key_pem = text_in(private_pem.get())};
    settings.claims["iss"] = "shop";
    const auto token = make_assertion(settings, 1'000).value();
    CAF_CHECK(has_valid_signature(token, algorithm, text_in(public_pem.get())));
    CAF_CHECK_EQUAL(from_base64(strings::split(token, '.').at(1)).value_or(""),
                    R"({"exp":1300,"iat":1000,"iss":"shop","nbf":940})");
    settings.algorithm = algorithm == "ES256" ? "RS256" : "ES256";
    CAF_CHECK(!make_assertion(settings, 1'000));
  }
}
