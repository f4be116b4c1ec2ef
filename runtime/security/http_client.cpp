#include "runtime/security/http_client.hpp"

#include "runtime/base/secrets.hpp"
#include "runtime/base/text.hpp"
#include "runtime/net/ip_range.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <curl/curl.h>

namespace troupe::security {

namespace {

using curl_text = std::unique_ptr<char, freed_by<curl_free>>;

struct bounded_body {
  std::string text;
  std::size_t max_bytes;
};

std::size_t append_body(char* data, std::size_t, std::size_t size, void* target) {
  auto& body = *static_cast<bounded_body*>(target);
  return body.text.append(data, size).size() > body.max_bytes ? 0 : size;
}

void set_tls_options(CURL* handle, const client_security& settings) {
  auto set_pem = [handle](CURLoption option, std::string pem) {
    curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
    if (!pem.empty())
      curl_easy_setopt(handle, option, &blob);
  };
  set_pem(CURLOPT_CAINFO_BLOB, settings.ca_pem);
  set_pem(CURLOPT_SSLCERT_BLOB, settings.certificate_pem);
  set_pem(CURLOPT_SSLKEY_BLOB, settings.key_pem.reveal());
  if (!settings.ca_pem.empty())
    curl_easy_setopt(handle, CURLOPT_CAPATH, nullptr);
  curl_easy_setopt(handle, CURLOPT_SSL_VERIFYHOST, settings.verify_hostname ? 2L : 0L);
}

result<void> set_credentials(CURL* handle, const client_security& settings) {
  if (settings.mechanism == sasl_mechanism::oauthbearer && settings.token) {
    auto token = settings.token();
    if (!token)
      return fail(std::move(token));
    curl_easy_setopt(handle, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    curl_easy_setopt(handle, CURLOPT_XOAUTH2_BEARER, token->c_str());
  } else if (!settings.username.empty()) {
    curl_easy_setopt(handle, CURLOPT_USERNAME, settings.username.c_str());
    curl_easy_setopt(handle, CURLOPT_PASSWORD, settings.password.reveal().c_str());
  }
  return {};
}

bool is_loopback_url(const std::string& url) {
  std::unique_ptr<CURLU, freed_by<curl_url_cleanup>> parsed{curl_url()};
  char* part = nullptr;
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK
      || curl_url_get(parsed.get(), CURLUPART_HOST, &part, 0) != CURLUE_OK)
    return false;
  std::string host = curl_text{part}.get();
  return host == "localhost" || host == "[::1]" || net::is_in_range(host, "127.0.0.0/8");
}

result<http_response> follow_redirect(CURL* handle, http_request request, const std::string& target) {
  if (!may_redirect(request.url, target))
    return fail(errc::io_error,
                "refusing the redirect to " + printable(without_credentials(target)) + ", which does not use HTTPS");
  curl_off_t used_us = 0;
  curl_easy_getinfo(handle, CURLINFO_TOTAL_TIME_T, &used_us);
  request.timeout_ms = std::max<std::int64_t>(request.timeout_ms - used_us / 1000, 1);
  request.url = target;
  --request.redirects_max;
  return http_fetch(request);
}

} // namespace

bool is_private_url(const std::string& url) {
  return url.starts_with("https://") || (url.starts_with("http://") && is_loopback_url(url));
}

bool may_redirect(const std::string& from, const std::string& to) {
  return to.starts_with("https://") || (from.starts_with("http://") && is_private_url(from) && is_private_url(to));
}

std::optional<std::string> path_of_url(std::string_view url) {
  for (std::string_view scheme : {"file://", "file:"})
    if (url.starts_with(scheme))
      return std::string{url.substr(scheme.size())};
  return url.find("://") == std::string_view::npos ? std::optional{std::string{url}} : std::nullopt;
}

result<http_response> http_fetch(const http_request& request) {
  static const auto initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  char cause[CURL_ERROR_SIZE] = {};
  std::unique_ptr<CURL, freed_by<curl_easy_cleanup>> owner{initialized == CURLE_OK ? curl_easy_init() : nullptr};
  auto* handle = owner.get();
  if (!handle)
    return fail(errc::io_error, "cannot initialize libcurl");
  bounded_body body{{}, request.response_max_bytes};
  curl_easy_setopt(handle, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(handle, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(handle, CURLOPT_USERAGENT, "troupe"); // web application firewalls refuse requests without one
  curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, static_cast<long>(request.timeout_ms));
  curl_easy_setopt(handle, CURLOPT_ERRORBUFFER, cause);
  curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, append_body);
  curl_easy_setopt(handle, CURLOPT_WRITEDATA, &body);
  if (!request.url.starts_with("https://") || is_loopback_url(request.url))
    curl_easy_setopt(handle, CURLOPT_PROXY, ""); // only remote HTTPS follows https_proxy
  set_tls_options(handle, request.security);
  if (is_private_url(request.url))
    if (auto set = set_credentials(handle, request.security); !set)
      return fail(std::move(set));
  std::string form;
  for (const auto& [key, value] : request.form)
    form += (form.empty() ? "" : "&") + key + "=" + curl_text{curl_easy_escape(handle, value.c_str(), 0)}.get();
  if (!form.empty())
    curl_easy_setopt(handle, CURLOPT_COPYPOSTFIELDS, form.c_str());
  auto code = curl_easy_perform(handle);
  if (body.text.size() > body.max_bytes)
    return fail(errc::io_error, "the response is larger than " + std::to_string(body.max_bytes) + " bytes");
  if (code != CURLE_OK)
    return fail(code == CURLE_OPERATION_TIMEDOUT ? errc::timed_out : errc::io_error,
                cause[0] != '\0' ? cause : curl_easy_strerror(code));
  if (char* target = nullptr;
      request.redirects_max > 0 && curl_easy_getinfo(handle, CURLINFO_REDIRECT_URL, &target) == CURLE_OK && target)
    return follow_redirect(handle, request, target);
  long status = 0;
  curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
  return http_response{static_cast<int>(status), std::move(body.text)};
}

} // namespace troupe::security
