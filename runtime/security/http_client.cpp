#include "runtime/security/http_client.hpp"

#include "runtime/base/bundle.hpp"
#include "runtime/base/secrets.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/net/ip_range.hpp"
#include "runtime/security/curl_request.hpp"

#include <filesystem>
#include <mutex>

#include <openssl/ssl.h>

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

/// Parsing the system's CAs costs far more than a handshake, so connections share them until their file changes.
CURLcode use_system_cas(CURL* handle, void* tls_context, void* /*unused*/) {
  static std::mutex mutex;
  static X509_STORE* store = nullptr;
  static std::filesystem::file_time_type loaded_version;
  const char* file = nullptr;
  const char* directory = nullptr;
  curl_easy_getinfo(handle, CURLINFO_CAINFO, &file); // these are libcurl's defaults
  curl_easy_getinfo(handle, CURLINFO_CAPATH, &directory);
  if (const auto& folder = running_bundle())
    file = folder->ca_file.c_str();
  std::error_code ignored;
  const auto version = std::filesystem::last_write_time(file != nullptr ? file : "", ignored);
  const std::lock_guard lock{mutex};
  if (store == nullptr || version != loaded_version) {
    std::unique_ptr<X509_STORE, freed_by<X509_STORE_free>> loaded{X509_STORE_new()};
    if (!loaded
        || (file != nullptr || directory != nullptr ? X509_STORE_load_locations(loaded.get(), file, directory)
                                                    : X509_STORE_set_default_paths(loaded.get()))
               != 1)
      return CURLE_SSL_CACERT_BADFILE;
    X509_STORE_set_flags(loaded.get(), X509_V_FLAG_TRUSTED_FIRST | X509_V_FLAG_PARTIAL_CHAIN); // as libcurl does
    X509_STORE_free(std::exchange(store, loaded.release()));
    loaded_version = version;
  }
  // Not the context's own store, which libcurl may still change.
  return SSL_CTX_ctrl(static_cast<SSL_CTX*>(tls_context), SSL_CTRL_SET_VERIFY_CERT_STORE, 1, store) == 1
             ? CURLE_OK
             : CURLE_SSL_CACERT_BADFILE;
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
  if (!settings.ca_pem.empty() || curl_easy_setopt(handle, CURLOPT_SSL_CTX_FUNCTION, use_system_cas) == CURLE_OK) {
    curl_easy_setopt(handle, CURLOPT_CAINFO, nullptr);
    curl_easy_setopt(handle, CURLOPT_CAPATH, nullptr);
  }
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

using parsed_url = std::unique_ptr<CURLU, freed_by<curl_url_cleanup>>;

/// Empty if it is absent.
std::string url_part(const parsed_url& url, CURLUPart which, unsigned flags = 0) {
  char* part = nullptr;
  return curl_url_get(url.get(), which, &part, flags) == CURLUE_OK ? curl_text{part}.get() : std::string{};
}

bool is_loopback_url(const std::string& url) {
  parsed_url parsed{curl_url()};
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK)
    return false;
  auto host = url_part(parsed, CURLUPART_HOST);
  return host == "localhost" || host == "[::1]" || net::is_in_range(host, "127.0.0.0/8");
}

void set_content(curl_request& transfer, const http_request& request) {
  auto* handle = transfer.handle();
  for (const auto& line : request.header_lines)
    transfer.add_header(line);
  if (!request.method.empty())
    curl_easy_setopt(handle, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  auto content = request.body;
  for (const auto& [key, value] : request.form)
    content += (content.empty() ? "" : "&") + key + "=" + percent_encoded(value);
  if (!content.empty() || request.method == "POST" || request.method == "PUT" || request.method == "PATCH") {
    curl_easy_setopt(handle, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(content.size()));
    curl_easy_setopt(handle, CURLOPT_COPYPOSTFIELDS, content.data());
  }
}

/// libcurl cannot share connections between threads.
CURLSH* connections_of_thread() {
  thread_local const auto share = [] {
    std::unique_ptr<CURLSH, freed_by<curl_share_cleanup>> created{curl_share_init()};
    curl_share_setopt(created.get(), CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT);
    return created;
  }();
  return share.get();
}

error failure_of(CURLcode code, const std::string& cause) {
  auto is_tls_setting = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE
                        || code == CURLE_SSL_CERTPROBLEM || cause.find("wrong version number") != std::string::npos
                        || cause.find("alert certificate required") != std::string::npos;
  if (is_tls_setting)
    return {errc::invalid_config, cause};
  return {code == CURLE_OPERATION_TIMEDOUT ? errc::timed_out : errc::io_error, cause};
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

bool initialize_curl() {
  static const auto code = curl_global_init(CURL_GLOBAL_DEFAULT);
  return code == CURLE_OK;
}

curl_request::curl_request(const std::string& url) {
  curl_easy_setopt(handle(), CURLOPT_URL, url.c_str());
  curl_easy_setopt(handle(), CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(handle(), CURLOPT_USERAGENT, "troupe"); // web application firewalls refuse requests without one
  curl_easy_setopt(handle(), CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(handle(), CURLOPT_ERRORBUFFER, cause_);
  if (const auto& folder = running_bundle())
    curl_easy_setopt(handle(), CURLOPT_CAINFO, folder->ca_file.c_str());
  if (!url.starts_with("https://") || is_loopback_url(url))
    curl_easy_setopt(handle(), CURLOPT_PROXY, "");
  add_header("Expect:"); // waiting for 100 Continue costs a round trip
}

void curl_request::add_header(const std::string& line) {
  headers_.reset(curl_slist_append(headers_.release(), line.c_str()));
  curl_easy_setopt(handle(), CURLOPT_HTTPHEADER, headers_.get());
}

int curl_request::status() const {
  long status = 0;
  curl_easy_getinfo(handle(), CURLINFO_RESPONSE_CODE, &status);
  return static_cast<int>(status);
}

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

std::string percent_encoded(std::string_view text, std::string_view kept) {
  std::string encoded;
  for (auto c : text) {
    if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
        || kept.find(c) != std::string_view::npos)
      encoded += c;
    else
      encoded += '%' + strings::upper(strings::hex({&c, 1}));
  }
  return encoded;
}

std::string percent_decoded(const std::string& text) {
  int size = 0;
  const curl_text decoded{curl_easy_unescape(nullptr, text.c_str(), static_cast<int>(text.size()), &size)};
  return {decoded.get(), static_cast<std::size_t>(size)};
}

result<split_url> split_login(const std::string& url) {
  parsed_url parsed{curl_url()};
  if (auto code = curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_NON_SUPPORT_SCHEME); code != CURLUE_OK)
    return fail(errc::invalid_config, curl_url_strerror(code));
  if (auto scheme = url_part(parsed, CURLUPART_SCHEME); scheme != "http" && scheme != "https")
    return fail(errc::invalid_config, "expected http:// or https://");
  if (url.find_first_of(std::string_view{"?#\0", 3}) != std::string::npos)
    return fail(errc::invalid_config, "expected no query and no fragment");
  split_url split{"", url_part(parsed, CURLUPART_USER, CURLU_URLDECODE),
                  url_part(parsed, CURLUPART_PASSWORD, CURLU_URLDECODE)};
  curl_url_set(parsed.get(), CURLUPART_USER, nullptr, 0);
  curl_url_set(parsed.get(), CURLUPART_PASSWORD, nullptr, 0);
  split.base = url_part(parsed, CURLUPART_URL);
  split.base.erase(split.base.find_last_not_of('/') + 1);
  return split;
}

result<std::string> comparable_url(const std::string& url) {
  if (!url.starts_with("http://") && !url.starts_with("https://"))
    return fail(errc::invalid_config, "a URL must start with http:// or https://");
  parsed_url parsed{curl_url()};
  if (auto code = curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_PATH_AS_IS); code != CURLUE_OK)
    return fail(errc::invalid_config, curl_url_strerror(code));
  if (!url_part(parsed, CURLUPART_USER).empty() || !url_part(parsed, CURLUPART_PASSWORD).empty())
    return fail(errc::invalid_config, "a URL must not contain a user or a password");
  const auto decoded = url_part(parsed, CURLUPART_PATH, CURLU_URLDECODE); // empty if it has a control character
  if (decoded.empty() || decoded.find("/..") != decoded.npos || decoded.find_first_of("\\%") != decoded.npos)
    return fail(errc::invalid_config, "a URL's path must not contain /.., %25, a backslash or a control character");
  const auto path = url_part(parsed, CURLUPART_PATH);
  return url_part(parsed, CURLUPART_SCHEME) + "://" + strings::lower(url_part(parsed, CURLUPART_HOST)) + ':'
         + url_part(parsed, CURLUPART_PORT, CURLU_DEFAULT_PORT) + path + (path.ends_with('/') ? "" : "/");
}

result<http_response> http_fetch(const http_request& request) {
  curl_request transfer{request.url};
  auto* handle = transfer.handle();
  if (!handle)
    return fail(errc::io_error, "cannot initialize libcurl");
  bounded_body body{{}, request.response_max_bytes};
  curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, static_cast<long>(request.timeout_ms));
  curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, append_body);
  curl_easy_setopt(handle, CURLOPT_WRITEDATA, &body);
  if (request.keeps_connection)
    curl_easy_setopt(handle, CURLOPT_SHARE, connections_of_thread());
  if (request.decodes_response)
    curl_easy_setopt(handle, CURLOPT_ACCEPT_ENCODING, "");
  set_tls_options(handle, request.security);
  if (request.allows_cleartext_login || is_private_url(request.url))
    if (auto set = set_credentials(handle, request.security); !set)
      return fail(std::move(set));
  set_content(transfer, request);
  auto code = curl_easy_perform(handle);
  if (code != CURLE_OK && !request.needs_body && transfer.status() / 100 == 2)
    return http_response{transfer.status(), {}, 0, false};
  const auto is_too_large = body.text.size() > body.max_bytes;
  const auto has_bad_body = is_too_large || code == CURLE_BAD_CONTENT_ENCODING;
  if (has_bad_body && transfer.status() / 100 == 2)
    return is_too_large
               ? fail(errc::too_large, "the response is larger than " + std::to_string(body.max_bytes) + " bytes")
               : fail(errc::malformed, "cannot decode the response: " + transfer.cause(code));
  if (code != CURLE_OK && !has_bad_body)
    return std::unexpected{failure_of(code, transfer.cause(code))};
  if (char* target = nullptr;
      request.redirects_max > 0 && curl_easy_getinfo(handle, CURLINFO_REDIRECT_URL, &target) == CURLE_OK && target)
    return follow_redirect(handle, request, target);
  curl_off_t retry_after_s = 0;
  curl_easy_getinfo(handle, CURLINFO_RETRY_AFTER, &retry_after_s);
  return http_response{transfer.status(), std::move(body.text), retry_after_s};
}

} // namespace troupe::security
