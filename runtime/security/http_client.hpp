// One blocking HTTP or HTTPS request, on libcurl.
#pragma once

#include <troupe/client_security.hpp>

#include <utility>
#include <vector>

namespace troupe::security {

struct http_request {
  std::string url;
  /// Certificates for HTTPS, and a password (Basic) or token (Bearer), which are sent only if is_private_url().
  client_security security = {};
  std::int64_t timeout_ms = 10'000;
  /// Not empty: the request is a POST of these fields.
  std::vector<std::pair<std::string, std::string>> form = {};
  std::size_t response_max_bytes = std::size_t{64} << 20;
  /// For a GET without credentials. Only redirects that may_redirect() allows are followed.
  int redirects_max = 0;
  /// Empty: GET, or POST if there is a form or a body.
  std::string method = {};
  std::vector<std::string> header_lines = {};
  std::string body = {};
  /// Sends the password or token also if the URL is not private.
  bool allows_cleartext_login = false;
  /// Leaves the connection open for later requests of this thread.
  bool keeps_connection = false;
  /// Accepts a compressed response. response_max_bytes then limits its decoded size.
  bool decodes_response = false;
  /// False: a 2xx response counts even if its body cannot be read. It then has no body.
  bool needs_body = true;
};

struct http_response {
  int status = 0;
  std::string body;
  std::int64_t retry_after_s = 0; ///< from the header Retry-After
  bool has_body = true;           ///< see http_request::needs_body
};

/// Whether the URL uses HTTPS, or HTTP to a loopback address.
bool is_private_url(const std::string& url);
/// Whether the target is as safe as the source: it uses HTTPS, or both use HTTP on loopback.
bool may_redirect(const std::string& from, const std::string& to);
/// The path of a file: URL, or of a text without a scheme.
std::optional<std::string> path_of_url(std::string_view url);
/// Keeps ASCII letters, digits and the characters of `kept`.
std::string percent_encoded(std::string_view text, std::string_view kept = "-_.~");
/// A malformed escape stays as it is.
std::string percent_decoded(const std::string& text);

struct split_url {
  std::string base; ///< without the login and without a trailing '/'
  std::string username;
  secret password;
};

/// Takes the login out of an http: or https: URL without a query. The error does not quote the URL.
result<split_url> split_login(const std::string& url);

/// The URL as SCHEME://HOST:PORT/PATH/, so that one is below another if it starts with it. Refuses a login, and a path
/// that a server could resolve to another directory. The error does not quote the URL.
result<std::string> comparable_url(const std::string& url);

/// Errors: timed_out, io_error; invalid_config for a TLS setting; too_large or malformed for the body of a 2xx
/// response. With any other status, such a body is truncated instead.
result<http_response> http_fetch(const http_request& request);

} // namespace troupe::security
