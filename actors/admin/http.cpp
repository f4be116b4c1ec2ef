#include "actors/admin/http.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/net/address.hpp"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

namespace troupe::admin {

namespace {

bool is_port(std::string_view text) {
  return !text.empty() && text.size() <= 5 && text.find_first_not_of("0123456789") == text.npos;
}

/// "host", "host:1" or "[::1]:1" without port and brackets; empty if it is none of these.
std::string host_name(std::string_view host) {
  std::string_view port;
  if (host.starts_with('[')) {
    auto close = host.find(']');
    if (close == host.npos)
      return {};
    port = host.substr(close + 1);
    host = host.substr(1, close - 1);
  } else if (auto colon = host.find(':'); colon != host.npos) {
    port = host.substr(colon);
    host = host.substr(0, colon);
  }
  if (!port.empty() && (port.front() != ':' || !is_port(port.substr(1))))
    return {};
  return strings::lower(host);
}

} // namespace

http_response json_response(const nlohmann::json& body, unsigned status) {
  return {status, "application/json", body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n"};
}

http_response refusal(unsigned status, std::string_view why) { return json_response({{"error", why}}, status); }

http_response method_refusal(std::string allow, std::string_view why) {
  auto response = refusal(405, why);
  response.headers.emplace_back("Allow", std::move(allow));
  return response;
}

std::optional<http_response> screen_request(const http_request& request, std::string_view allowed_hosts) {
  auto is_api = request.path.starts_with(api_path_prefix) || request.path == pre_stop_path;
  auto is_post = is_api && request.method == "POST";
  if (!is_post && request.method != "GET" && request.method != "HEAD")
    return method_refusal("GET, HEAD", "only GET and HEAD are supported, and POST below /v2/");
  if (!is_post && request.has_body)
    return refusal(413, "only a POST may have a body");
  if (request.header_count("host") > 0 && !is_monitoring_path(request.path)
      && !is_own_host(request.header("host"), allowed_hosts))
    return refusal(403, "host name not allowed: add it to admin_allowed_hosts, or use an IP address or localhost");
  if (is_api && is_cross_origin(request))
    return refusal(403, "cross-origin requests are not allowed; a proxy must pass the Host header unchanged");
  // A browser sends this type to another origin only after a preflight request, which is refused above.
  if (is_post && request.media_type() != "application/json")
    return refusal(415, "a POST needs the header Content-Type: application/json");
  return std::nullopt;
}

void add_security_headers(http_response& response) {
  if (response.status == 401)
    response.headers.emplace_back("WWW-Authenticate", R"(Basic realm="troupe", charset="UTF-8")");
  // The console loads nothing from elsewhere, shows text that others have written, and must not be framed.
  response.headers.insert(
      response.headers.end(),
      {{"Cache-Control", "no-store"},
       {"X-Content-Type-Options", "nosniff"},
       {"Referrer-Policy", "no-referrer"},
       {"Cross-Origin-Resource-Policy", "same-origin"},
       {"Content-Security-Policy",
        "default-src 'none'; connect-src 'self'; script-src 'self'; style-src 'self'; img-src 'self'; "
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"}});
}

bool is_cross_origin(const http_request& request) {
  if (auto site = request.header("sec-fetch-site"); !site.empty() && site != "same-origin" && site != "none")
    return true;
  auto origin = strings::lower(request.header("origin"));
  auto host = strings::lower(request.header("host"));
  // Either scheme, because a proxy may terminate TLS.
  return !origin.empty() && origin != "http://" + host && origin != "https://" + host;
}

bool is_own_host(std::string_view host, std::string_view allowed) {
  auto name = host_name(host);
  if (name.empty() || name.find(',') != name.npos)
    return false;
  auto names = ",localhost," + strings::lower(allowed) + ',';
  return net::canonical_ip(name) || names.find(',' + name + ',') != names.npos || names.find(",*,") != names.npos;
}

bool is_forwarded(const http_request& request) {
  constexpr std::array names{"forwarded",         "via",      "x-forwarded-for", "x-forwarded-host",
                             "x-forwarded-proto", "x-real-ip"};
  return std::ranges::any_of(names, [&](const char* name) { return request.header_count(name) > 0; });
}

bool is_addressed_locally(const http_request& request) {
  auto name = host_name(request.header("host"));
  return (name == "localhost" || (net::canonical_ip(name) && net::is_loopback(name))) && !is_forwarded(request);
}

bool is_monitoring_path(std::string_view path) {
  return path == "/metrics" || path == "/health" || path == "/health/live" || path == "/health/ready"
         || path == caught_up_path || path == ok_to_stop_path;
}

} // namespace troupe::admin
