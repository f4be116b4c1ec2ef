#define CAF_SUITE registry_settings
#include "caf/test/unit_test.hpp"

#include "tests/support/object_store_helpers.hpp"
#include "tests/unit/runtime/schema_client/scripted_registry.hpp"

using namespace client_tests;

namespace {

const std::string kafka_login =
    "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=kafka\nsasl.password=k\n";

result<http_settings> settings_from(const std::string& text) {
  return read_registry_properties(test::scratch_directory{}.write("client.properties", text));
}

std::string login_in(const std::string& text) {
  auto security = settings_from(text).value().security;
  return security.token ? "token " + security.token().value() : security.username + ' ' + security.password.reveal();
}

} // namespace

CAF_TEST(urls_lose_their_logins) {
  auto endpoints = http_endpoints({.urls = " 127.0.0.1:8081/, HTTPS://ada:p%40ss@[::1]/prefix ,"}).value();
  CAF_REQUIRE_EQUAL(endpoints.size(), 2U);
  CAF_CHECK_EQUAL(endpoints[0].name, "http://127.0.0.1:8081");
  CAF_CHECK_EQUAL(endpoints[1].name, "https://[::1]/prefix");
  CAF_CHECK_EQUAL(error_of(http_endpoints({.urls = "ftp://ada:secret@127.0.0.1"})),
                  "invalid_config: invalid schema registry URL '...@127.0.0.1': expected http:// or https://");
  for (const auto* wrong : {"", "127.0.0.1:port", "http://127.0.0.1/?x", "http://ada:sec/ret@127.0.0.1", "http://"})
    CAF_CHECK(error_of(http_endpoints({.urls = wrong})).starts_with("invalid_config: "));
}

CAF_TEST(confluents_properties) {
  CAF_CHECK_EQUAL(settings_from("\xEF\xBB\xBFschema.registry.url=a,b\r\n").value().urls, "a,b");
  CAF_CHECK_EQUAL(login_in(kafka_login + "basic.auth.user.info=ada:a:b"), "ada a:b");
  CAF_CHECK_EQUAL(login_in("schema.registry.bearer.auth.token=t"), "token t");
  CAF_CHECK(error_of(settings_from("\nbasic.auth.user.info=ada"))
                .ends_with(":2: basic.auth.user.info: expected USER:PASSWORD"));
  CAF_CHECK_NOT_EQUAL(
      error_of(settings_from("schema.registry.ssl.ca.location=gone.pem")).find(":1: schema.registry.ssl.ca.location: "),
      std::string::npos);
}

CAF_TEST(kafkas_login_is_inherited_only_on_request) {
  CAF_CHECK_EQUAL(login_in(kafka_login), " ");
  CAF_CHECK_EQUAL(login_in(kafka_login + "basic.auth.credentials.source=SASL_INHERIT"), "kafka k");
}
