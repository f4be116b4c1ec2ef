#include "actors/admin/access_control.hpp"

#include "actors/security/node_security.hpp"
#include "runtime/net/address.hpp"

namespace troupe::admin {

namespace {

constexpr std::string_view topic_path_prefix = "/v1/topics/";
constexpr std::string_view audited_listener = "admin";

/// The error's detail is for the client.
result<security::principal> identify(const admin_environment& environment, const metadata::metadata_image& image,
                                     const http_request& request) {
  const auto& client = request.client;
  auto accept = [&](const std::string& user, std::string_view method) {
    auto principal = security::principal::of_user(user, client.host);
    if (client.has_new_credentials)
      environment.security->audit_login(principal, audited_listener, method);
    return principal;
  };
  if (!request.authorization.empty()) {
    if (!client.uses_tls && !net::is_loopback(client.host))
      return fail(errc::authentication_failed, "credentials are accepted only over TLS or loopback");
    auto step = environment.security->authenticate_http(request.authorization, image.security());
    if (step.outcome == security::sasl_step::status::success)
      return accept(step.session.user, "HTTP");
    report_failed_login(environment, client.host, step.session.user, "HTTP", step.reason);
    return fail(errc::authentication_failed, "authentication failed: invalid credentials");
  }
  if (client.certificate_subject) {
    auto user = environment.security->user_of_certificate(*client.certificate_subject);
    if (user)
      return accept(*user, "SSL");
    report_failed_login(environment, client.host, {}, "SSL", user.error().detail);
    return fail(std::move(user));
  }
  if (environment.requires_login)
    return fail(errc::authentication_failed, "authentication required");
  return security::principal{.host = client.host};
}

} // namespace

std::optional<http_response> check_access(const admin_environment& environment, const metadata::metadata_image& image,
                                          const http_request& request) {
  using metadata::acl_operation;
  using metadata::acl_resource;
  if (!environment.requires_login && !environment.enforces_acls)
    return std::nullopt;
  if (!environment.security || environment.phase->load() == node_phase::starting || image.cluster_id().empty())
    return refusal(503, "the node has not loaded its users and ACLs yet");
  auto client = identify(environment, image, request);
  if (!client)
    return refusal(401, client.error().detail);
  auto require = [&](acl_operation operation, acl_resource resource, std::string_view name,
                     const char* needed) -> std::optional<http_response> {
    if (environment.security->authorize(image.security(), *client, operation, resource, name, "GET " + request.path))
      return std::nullopt;
    // An anonymous client is asked to log in.
    auto is_anonymous = request.authorization.empty() && !request.client.certificate_subject;
    return refusal(is_anonymous ? 401 : 403, client->name + " is not authorized: this page needs " + needed);
  };
  if (auto topic = topic_of_records(request.path); !topic.empty())
    return require(acl_operation::read, acl_resource::topic, topic, "Read on the topic");
  if (request.path.starts_with(topic_path_prefix))
    return require(acl_operation::describe, acl_resource::topic, request.path.substr(topic_path_prefix.size()),
                   "Describe on the topic");
  return require(acl_operation::describe, acl_resource::cluster, {}, "Describe on the cluster");
}

void report_failed_login(const admin_environment& environment, const std::string& host, const std::string& user,
                         std::string_view method, const std::string& cause) {
  environment.failed_logins->add("admin_listener", host, user, cause, environment.clock->monotonic_ns());
  if (environment.security)
    environment.security->audit_login(user.empty() ? security::principal{.host = host}
                                                   : security::principal::of_user(user, host),
                                      audited_listener, method, cause);
}

std::string topic_of_records(const std::string& path) {
  constexpr std::string_view suffix = "/records";
  auto fixed_size = topic_path_prefix.size() + suffix.size();
  if (!path.starts_with(topic_path_prefix) || !path.ends_with(suffix) || path.size() <= fixed_size)
    return {};
  return path.substr(topic_path_prefix.size(), path.size() - fixed_size);
}

} // namespace troupe::admin
