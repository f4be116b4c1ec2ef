#include "runtime/schema_client/transport.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/security/http_client.hpp"
#include "runtime/security/text.hpp"

namespace troupe::schema_client {

namespace {

/// A list of all subjects with their schemas is the largest response.
constexpr std::size_t response_max_bytes = std::size_t{256} << 20;

result<response> exchange_on_http(security::http_request http, const request& call) {
  auto withholds_login = !http.allows_cleartext_login && !security::is_private_url(http.url)
                         && (!http.security.username.empty() || http.security.token);
  http.url += call.target;
  http.method = call.method;
  http.body = call.body;
  http.timeout_ms = call.timeout_ms;
  auto got = security::http_fetch(http);
  if (!got)
    return fail(std::move(got));
  if (got->status == 401 && withholds_login)
    return fail(errc::authentication_failed, "it requires a login, and Kafka's is sent only over HTTPS: use an "
                                             "https:// URL, or set basic.auth.user.info");
  return response{got->status, std::move(got->body)};
}

result<endpoint> http_endpoint(const std::string& url, const http_settings& settings) {
  auto split = security::split_login(url);
  if (!split) {
    auto shown = url.find('@') == std::string::npos ? url : "..." + url.substr(url.rfind('@'));
    return fail(errc::invalid_config,
                "invalid schema registry URL '" + printable(shown) + "': " + split.error().detail);
  }
  security::http_request http{.url = split->base,
                              .security = settings.security,
                              .response_max_bytes = response_max_bytes,
                              .header_lines = {"Accept: application/vnd.schemaregistry.v1+json, application/json",
                                               "Content-Type: application/vnd.schemaregistry.v1+json"},
                              .allows_cleartext_login = settings.allows_cleartext_login};
  if (!split->username.empty()) {
    http.security.mechanism = security::sasl_mechanism::plain;
    http.security.username = split->username;
    http.security.password = split->password;
    http.allows_cleartext_login = true;
  }
  return endpoint{printable(split->base), [http](const request& call) { return exchange_on_http(http, call); }};
}

} // namespace

result<std::vector<endpoint>> http_endpoints(const http_settings& settings) {
  std::vector<endpoint> endpoints;
  for (auto field : strings::split(settings.urls, ',')) {
    std::string url{strings::trim(field)};
    if (url.empty())
      continue;
    auto one = http_endpoint(url.find("://") == std::string::npos ? "http://" + url : url, settings);
    if (!one)
      return fail(std::move(one));
    endpoints.push_back(std::move(*one));
  }
  if (endpoints.empty())
    return fail(errc::invalid_config, "no schema registry URL is set: expected one such as http://127.0.0.1:8081");
  return endpoints;
}

} // namespace troupe::schema_client
