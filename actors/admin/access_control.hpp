// Who may see which page. Health pages are open and do not pass through here.
#pragma once

#include "actors/admin/admin_environment.hpp"
#include "actors/admin/http.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/security/principal.hpp"
#include "runtime/security/sasl_server.hpp"

namespace troupe::admin {

/// What a listener is called in the node's log and in the audit log.
struct listener_names {
  std::string_view logged = "admin_listener";
  std::string_view audited = "admin";
};

struct verified_client {
  security::principal user;
  timestamp_ms expires = no_timestamp;      ///< of a token
  std::optional<security::login> session{}; ///< of a password or a token
};

/// Checks the Authorization header, or else the certificate, of a request that has_credentials(). The error's detail is
/// for the client.
result<verified_client> verify_credentials(const admin_environment& environment, const metadata::metadata_image& image,
                                           const http_request& request, const listener_names& listener = {});

/// The request's principal, or the response that refuses it. Checking a password takes milliseconds.
std::expected<security::principal, http_response>
admit(const admin_environment& environment, const metadata::metadata_image& image, const http_request& request);

/// Whether the node's authorizer and those of the brokers that it follows allow it. A denial by the first is audited
/// under `request`, unless that is empty.
bool is_authorized(const admin_environment& environment, const metadata::metadata_image& image,
                   const security::principal& client, metadata::acl_operation operation,
                   metadata::acl_resource resource, std::string_view name, std::string_view request = {});

/// A page cannot make a browser forget a password, but it can replace it. So the console logs out by logging in at
/// /logout with a placeholder. This returns the response of that route, and removes the placeholder from any other
/// request, which then has no credentials.
std::optional<http_response> apply_logout(http_request& request);

/// admit() has verified them on every request to the console's API.
bool has_credentials(const http_request& request);

/// Why this client may change nothing, whatever its ACLs.
std::optional<std::string> read_only_reason(const admin_environment& environment, const http_request& request);

/// Writes to the audit log and, rate-limited, to the node's log.
void report_failed_login(const admin_environment& environment, const std::string& host, const std::string& user,
                         std::string_view method, const std::string& cause, const listener_names& listener = {});

} // namespace troupe::admin
