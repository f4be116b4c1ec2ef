// The little of HTTP/1.1 (RFC 9110, RFC 9112) that an admin page needs: GET, HEAD and small POSTs.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/net/subject.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

namespace troupe::admin {

/// The console's API. Only these paths accept POST.
constexpr std::string_view api_path_prefix = "/v2/";

/// What the connection knows about the sender of a request.
struct http_client {
  std::string host = "127.0.0.1";
  bool uses_tls = false;
  std::optional<net::subject_names> certificate_subject{};
  bool has_new_credentials = true; ///< not those of the connection's previous request
};

struct http_request {
  std::string path; ///< decoded; begins with '/'
  std::map<std::string, std::string> query;
  bool head = false;           ///< the answer's body is left out
  std::string authorization{}; ///< the header's value
  http_client client{};
  bool is_post = false;
  std::string body{};
  /// The Host header names loopback, and no header shows that a proxy forwarded the request.
  bool is_addressed_locally = false;

  /// The query's value as a number from 0 to `max`; `otherwise` if it is not there or is no number.
  std::uint64_t number(const std::string& name, std::uint64_t otherwise, std::uint64_t max) const;
  /// Empty if it is not there.
  std::string_view text(const std::string& name) const;
};

struct http_response {
  unsigned status = 200;
  std::string content_type = "application/json";
  std::string body;
  std::string_view allow = "GET, HEAD"; ///< sent with status 405
};

/// Bytes that are not UTF-8 are replaced.
http_response json_response(const nlohmann::json& body, unsigned status = 200);

/// A refusal, as JSON with one member `error`.
http_response refusal(unsigned status, std::string_view why);

/// Whether `text` is "%41"-encoded properly; appends what it stands for.
bool decode_percent(std::string_view text, std::string& out);

/// "/v1/topics?limit=10" taken apart; false if it is no path of this server.
bool parse_target(std::string_view target, http_request& out);

/// Whether the Host header is an IP address, localhost, or one of the comma-separated `allowed` names ("*": any).
/// Refusing other names stops a web page from reading records through DNS rebinding.
bool is_own_host(std::string_view host, std::string_view allowed);

/// Whether the Host header is localhost or a loopback address.
bool is_loopback_host(std::string_view host);

/// Whether a browser sent the request for a page of another origin, by the headers Host, Origin and Sec-Fetch-Site.
bool is_cross_origin(std::string_view host, std::string_view origin, std::string_view fetch_site);

/// A browser sends this Content-Type to another origin only after a preflight request, which the listener refuses.
bool is_json_type(std::string_view content_type);

/// Health and metrics answer under any host name, because probes and Prometheus send their target's DNS name.
bool is_monitoring_path(std::string_view path);

/// "Sun, 06 Nov 1994 08:49:37 GMT"
std::string http_date(timestamp_ms when);

/// The response as it is sent.
std::string to_bytes(const http_response& response, bool head, bool keep_alive, timestamp_ms now);

} // namespace troupe::admin
