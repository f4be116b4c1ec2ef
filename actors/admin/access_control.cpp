#include "actors/admin/access_control.hpp"

#include "actors/admin/assets.hpp"
#include "actors/admin/console/api.hpp"
#include "actors/security/node_security.hpp"
#include "runtime/net/address.hpp"

namespace troupe::admin {

namespace {

constexpr std::string_view logout_path = "/logout";
/// The user "logged-out" with an empty password, which no user can have.
constexpr std::string_view logged_out_credentials = "Basic bG9nZ2VkLW91dDo=";

/// An insecure listener shows its own node to anybody. The verdict on a stop describes the cluster.
bool is_open(const access_policy& access, const http_request& request) {
  return access.listener.insecure && is_monitoring_path(request.path) && request.path != ok_to_stop_path;
}

/// The error's detail is for the client.
result<security::principal> identify(const admin_environment& environment, const metadata::metadata_image& image,
                                     const http_request& request) {
  if (has_credentials(request))
    return verify_credentials(environment, image, request).transform([](verified_client client) {
      return std::move(client.user);
    });
  if ((environment.access.requires_login && !is_open(environment.access, request)) || request.path == login_path)
    return fail(errc::authentication_failed, "authentication required");
  return security::principal{.host = request.client.host};
}

std::optional<http_response> check_acls(const admin_environment& environment, const metadata::metadata_image& image,
                                        const http_request& request, const route_match& route,
                                        const security::principal& client) {
  if (route.target ? route.target->kind != route_kind::cluster_read : !route.allow.empty())
    return std::nullopt; // the brokers authorize its Kafka requests, or check_method() refuses it
  if (find_asset(request.path) && has_credentials(request))
    return std::nullopt;
  // /health is not refused but shortened, so there is no denial to audit.
  if (is_authorized(environment, image, client, metadata::acl_operation::describe, metadata::acl_resource::cluster, {},
                    request.path == "/health" ? "" : "GET " + request.path))
    return std::nullopt;
  // An anonymous client is asked to log in.
  return refusal(has_credentials(request) ? 403 : 401,
                 client.name + " is not authorized: this page needs Describe on the cluster");
}

std::optional<http_response> check_method(const admin_environment& environment, const http_request& request,
                                          const route_match& route) {
  if (!route.allow.empty())
    return method_refusal(route.allow, route.allow == "POST" ? "this route needs POST" : "this route needs GET");
  auto is_write = route.target && route.target->kind == route_kind::write;
  auto reason = is_write ? read_only_reason(environment, request) : std::nullopt;
  return reason ? std::optional{refusal(403, *reason)} : std::nullopt;
}

/// Whether a request may be served before the brokers have reported their rules. Its credentials are verified.
bool is_safe_without_rules(const access_policy& access, const metadata::metadata_image& image,
                           const http_request& request) {
  if (has_credentials(request))
    return access.own.enforces_acls || image.security().acl_count() == 0;
  if (is_open(access, request))
    return true;
  // Only the API reaches other nodes. The other pages show this image, so without brokers they describe only this node.
  return image.broker_count() == 0 && image.topic_count() == 0 && !request.path.starts_with(api_path_prefix);
}

} // namespace

result<verified_client> verify_credentials(const admin_environment& environment, const metadata::metadata_image& image,
                                           const http_request& request, const listener_names& listener) {
  const auto& client = request.client;
  auto accept = [&](verified_client verified, std::string_view method) {
    if (client.has_new_credentials)
      environment.security->audit_login(verified.user, listener.audited, method);
    return verified;
  };
  if (auto authorization = request.header("authorization"); !authorization.empty()) {
    if (!client.uses_tls && !net::is_loopback(client.host))
      return fail(errc::authentication_failed, "credentials are accepted only over TLS or loopback");
    auto step = environment.security->authenticate_http(authorization, image.security());
    if (step.outcome == security::sasl_step::status::success)
      return accept({security::principal::of_user(step.session.user, client.host), step.session.expires, step.session},
                    "HTTP");
    report_failed_login(environment, client.host, step.session.user, "HTTP", step.reason, listener);
    return fail(errc::authentication_failed, step.response);
  }
  auto user = environment.security->principal_of(client.certificate_subject.value(), client.host);
  if (user)
    return accept({*user}, "SSL");
  report_failed_login(environment, client.host, {}, "SSL", user.error().detail, listener);
  return fail(std::move(user));
}

std::expected<security::principal, http_response>
admit(const admin_environment& environment, const metadata::metadata_image& image, const http_request& request) {
  auto route = find_route(request);
  security::principal client{.host = request.client.host};
  const auto& access = environment.access;
  auto needs_rules = !access.is_known && !is_safe_without_rules(access, image, request);
  if (access.requires_login || access.enforces_acls() || request.path == login_path
      || ((route.target || !access.is_known) && has_credentials(request))) {
    if (!environment.security || environment.phase->load() == node_phase::starting || image.cluster_id().empty())
      return std::unexpected{refusal(503, "the node has not loaded its users and ACLs yet")};
    auto identified = identify(environment, image, request);
    if (!identified)
      return std::unexpected{refusal(401, identified.error().detail)};
    client = std::move(*identified);
    if (auto refused = check_acls(environment, image, request, route, client))
      return std::unexpected{std::move(*refused)};
  }
  if (needs_rules)
    return std::unexpected{refusal(503,
                                   "this node has no Kafka listener, and the brokers have not reported yet whether "
                                   "they require a login; start a broker, log in, or retry later")};
  if (auto refused = check_method(environment, request, route))
    return std::unexpected{std::move(*refused)};
  return client;
}

bool is_authorized(const admin_environment& environment, const metadata::metadata_image& image,
                   const security::principal& client, metadata::acl_operation operation,
                   metadata::acl_resource resource, std::string_view name, std::string_view request) {
  auto allows = [&](const auto& acls) { return acls.allows(image.security(), client, operation, resource, name); };
  const auto& own = environment.security;
  return (!own || own->authorize(image.security(), client, operation, resource, name, request))
         && std::ranges::all_of(environment.access.broker_acls, allows);
}

std::optional<http_response> apply_logout(http_request& request) {
  const auto placeholders = std::erase_if(request.headers, [](const auto& field) {
    return field.first == "authorization" && field.second == logged_out_credentials;
  });
  if (request.path != logout_path)
    return std::nullopt;
  if (placeholders == 0)
    return refusal(401, "this route is for the console's button Log out");
  return http_response{.body = "{}\n"};
}

bool has_credentials(const http_request& request) {
  return !request.header("authorization").empty() || request.client.certificate_subject;
}

std::optional<std::string> read_only_reason(const admin_environment& environment, const http_request& request) {
  const auto& access = environment.access;
  if (access.is_read_only)
    return "changes are disabled by admin_read_only";
  // A listener beyond loopback is either insecure or requires a login.
  if (has_credentials(request)
      || (!access.listener.insecure && !access.requires_login && is_addressed_locally(request)))
    return std::nullopt;
  const auto is_open = access.is_known && !access.requires_login && !access.enforces_acls();
  if (is_open && access.allows_anonymous_changes)
    return std::nullopt;
  return std::string{"changes need a login, or a direct connection to an admin listener on loopback that is not marked "
                     "insecure"}
         + (is_open ? "; for development only, set TROUPE_ALLOW_INSECURE_CONSOLE=true" : "");
}

void report_failed_login(const admin_environment& environment, const std::string& host, const std::string& user,
                         std::string_view method, const std::string& cause, const listener_names& listener) {
  environment.failed_logins->add(listener.logged, host, user, cause, environment.clock->monotonic_ns());
  if (environment.security)
    environment.security->audit_login(user.empty() ? security::principal{.host = host}
                                                   : security::principal::of_user(user, host),
                                      listener.audited, method, cause);
}

} // namespace troupe::admin
