// The admin listener's conventions on top of actors/http: which requests it takes, its errors and its headers.
#pragma once

#include "actors/http/message.hpp"

#include <nlohmann/json_fwd.hpp>

namespace troupe::admin {

constexpr std::string_view caught_up_path = "/health/caught-up";
constexpr std::string_view ok_to_stop_path = "/health/ok-to-stop";
constexpr std::string_view pre_stop_path = "/health/pre-stop";

using http::http_request;
using http::http_response;
using http::parse_target;

/// The console's API. Only these paths accept POST.
constexpr std::string_view api_path_prefix = "/v2/";

/// Bytes that are not UTF-8 are replaced.
http_response json_response(const nlohmann::json& body, unsigned status = 200);

/// A refusal, as JSON with one member `error`.
http_response refusal(unsigned status, std::string_view why);
http_response method_refusal(std::string allow, std::string_view why);

/// Refuses, by its header alone, a request that no route takes or that another web site may have caused.
/// `allowed_hosts` is as for is_own_host().
std::optional<http_response> screen_request(const http_request& request, std::string_view allowed_hosts);

/// Adds the login challenge to a 401, and to every response what browsers may do with it.
void add_security_headers(http_response& response);

/// Whether a browser sent the request for a page of another origin.
bool is_cross_origin(const http_request& request);

/// Whether the Host header is an IP address, localhost, or one of the comma-separated `allowed` names ("*": any).
/// Refusing other names stops a web page from reading records through DNS rebinding.
bool is_own_host(std::string_view host, std::string_view allowed);

/// Whether the Host header names loopback, and no header shows that a proxy forwarded the request.
bool is_addressed_locally(const http_request& request);

/// Health and metrics answer under any host name, because probes and Prometheus send their target's DNS name.
bool is_monitoring_path(std::string_view path);
/// Whether a proxy says that it has passed the request on.
bool is_forwarded(const http_request& request);

} // namespace troupe::admin
