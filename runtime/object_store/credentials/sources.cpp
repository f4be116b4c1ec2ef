#include "runtime/object_store/credentials/sources.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/object_store/response_text.hpp"
#include "runtime/object_store/s3/location.hpp"
#include "runtime/object_store/s3/signature.hpp"
#include "runtime/security/http_client.hpp"
#include "runtime/security/text.hpp"

#include <array>
#include <filesystem>

namespace troupe::objects {

namespace {

constexpr int service_attempts_max = 3;
constexpr std::int64_t service_retry_ms = 100;
constexpr std::int64_t token_service_idle_max_ms = 5'000;
/// Short enough for check_store to report an endpoint that does not respond.
constexpr std::int64_t local_service_idle_max_ms = 1'200;
constexpr std::string_view ecs_endpoint = "http://169.254.170.2";

struct service_request {
  std::string method = "GET";
  std::string url;
  header_map headers{};
  std::string body{};
  std::string secret{}; ///< is hidden in errors
  std::int64_t idle_max_ms = local_service_idle_max_ms;
};

result<std::string> ask(const credential_sources& sources, const service_request& request) {
  http_call call{.queue = lane::credentials,
                 .method = request.method,
                 .url = request.url,
                 .headers = [headers = request.headers] { return headers; },
                 .body = {bytes::copy_of(request.body)},
                 .response_max_bytes = 64 * limits::kib,
                 .idle_max_ms = request.idle_max_ms};
  for (int attempt = 1;; ++attempt) {
    auto outcome = sources.fetch(call);
    if (!outcome.failure && outcome.is_success())
      return std::string{outcome.body.view()};
    auto reported = parse_server_error(outcome.body.view()).value_or(server_error{});
    auto why = outcome.failure.value_or(
        error{is_transient(outcome.status, reported.code) ? errc::io_error : errc::authentication_failed,
              describe(outcome.status, reported, {request.secret})});
    if (attempt == service_attempts_max || (why != errc::io_error && why != errc::timed_out))
      return fail(why.code, why.detail);
    call.delay_ms = attempt * service_retry_ms;
  }
}

/// Names the source, in the credentials or in the error.
result<credentials> from(const std::string& origin, result<credentials> found) {
  if (!found)
    return fail(found.error().code, "cannot get credentials from " + origin + ": " + found.error().detail);
  found->origin = origin;
  return found;
}

/// A missing file must not look like a missing object.
error as_misconfigured(error why) { return {errc::invalid_config, std::move(why.detail)}; }

std::string variable_or(const credential_sources& sources, const char* name, const std::string& fallback) {
  auto value = sources.variable(name);
  return value.empty() ? fallback : value;
}

result<credentials> read_profile_file(const credential_sources& sources, const std::string& path) {
  return security::read_small_file(path).map_error(as_misconfigured).and_then([&](const std::string& text) {
    return parse_credentials_file(text, variable_or(sources, "AWS_PROFILE", "default"));
  });
}

result<credentials> from_configured_file(const credential_sources& sources) {
  return from("object_store_credentials_file " + sources.file, read_profile_file(sources, sources.file));
}

result<credentials> from_environment(const credential_sources& sources) {
  // A Kubernetes secret made with echo ends in a line break.
  auto value = [&sources](const char* name) {
    auto text = sources.variable(name);
    return text.erase(text.find_last_not_of("\r\n") + 1);
  };
  return from("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
              checked({value("AWS_ACCESS_KEY_ID"), value("AWS_SECRET_ACCESS_KEY"), value("AWS_SESSION_TOKEN")}));
}

result<credentials> assume_role(const credential_sources& sources) {
  auto token_file = sources.variable("AWS_WEB_IDENTITY_TOKEN_FILE");
  auto role = sources.variable("AWS_ROLE_ARN");
  if (token_file.empty() || role.empty())
    return fail(errc::invalid_config, "both variables must be set");
  auto url = variable_or(sources, "AWS_ENDPOINT_URL_STS", "https://" + aws_host("sts", sources.region));
  if (!security::is_private_url(url))
    return fail(errc::invalid_config, "AWS_ENDPOINT_URL_STS must use https://, unless it is a loopback address");
  auto token = security::read_secret_file(token_file).map_error(as_misconfigured);
  if (!token)
    return fail(std::move(token));
  auto form = encode_query({{"Action", "AssumeRoleWithWebIdentity"},
                            {"RoleArn", role},
                            {"RoleSessionName", variable_or(sources, "AWS_ROLE_SESSION_NAME", "troupe")},
                            {"Version", "2011-06-15"},
                            {"WebIdentityToken", token->reveal()}});
  return ask(sources, {.method = "POST",
                       .url = url,
                       .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                       .body = form,
                       .secret = token->reveal(),
                       .idle_max_ms = token_service_idle_max_ms})
      .and_then(parse_web_identity_response);
}

result<credentials> from_web_identity(const credential_sources& sources) {
  return from("the web identity in AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN", assume_role(sources));
}

/// As in AWS's SDKs, plain HTTP is for loopback and for the agents of ECS and EKS only.
bool is_container_url(const std::string& url) {
  constexpr std::array<std::string_view, 3> agents{ecs_endpoint, "http://169.254.170.23", "http://[fd00:ec2::23]"};
  return security::is_private_url(url)
         || std::ranges::any_of(agents, [&url](auto agent) { return url.starts_with(std::string{agent} + '/'); });
}

result<credentials> ask_container(const credential_sources& sources) {
  auto path = sources.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  auto url = path.empty() ? sources.variable("AWS_CONTAINER_CREDENTIALS_FULL_URI") : std::string{ecs_endpoint} + path;
  if (!is_container_url(url))
    return fail(errc::invalid_config, "set AWS_CONTAINER_CREDENTIALS_RELATIVE_URI, or set "
                                      "AWS_CONTAINER_CREDENTIALS_FULL_URI to an HTTPS, loopback, ECS or EKS address");
  auto token_file = sources.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  auto token = token_file.empty() ? security::secret{sources.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN")}
                                  : security::read_secret_file(token_file).map_error(as_misconfigured);
  if (!token)
    return fail(std::move(token));
  if (!is_header_value(token->reveal()))
    return fail(errc::invalid_config, "the authorization token has an unprintable character");
  service_request request{.url = url, .secret = token->reveal()};
  if (!token->empty())
    request.headers["authorization"] = token->reveal();
  return ask(sources, request).and_then(parse_credentials_json);
}

result<credentials> ask_instance(const credential_sources& sources) {
  if (security::is_same_name(sources.variable("AWS_EC2_METADATA_DISABLED"), "true"))
    return fail(errc::invalid_config, "AWS_EC2_METADATA_DISABLED is set");
  auto base = variable_or(sources, "AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://169.254.169.254");
  base = base.substr(0, base.find_last_not_of('/') + 1) + '/' + "latest/";
  auto token =
      ask(sources,
          {.method = "PUT", .url = base + "api/token", .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}}});
  if (!token)
    return fail(token.error().code, token.error().detail + " (in a container, the instance's hop limit must be 2)");
  if (!is_header_value(*token))
    return fail(errc::malformed, "the session token has an unprintable character");
  service_request request{.url = base + "meta-data/iam/security-credentials/",
                          .headers = {{"x-aws-ec2-metadata-token", *token}},
                          .secret = *token};
  auto roles = ask(sources, request);
  if (!roles)
    return fail(roles.error().code, roles.error().detail + " (the instance needs an IAM role)");
  request.url += encode_path(roles->substr(0, roles->find_first_of("\r\n")));
  return ask(sources, request).and_then(parse_credentials_json);
}

result<credentials> from_first_configured(const credential_sources& sources) {
  auto is_set = [&sources](const char* name) { return !sources.variable(name).empty(); };
  if (!sources.file.empty())
    return from_configured_file(sources);
  if (is_set("AWS_ACCESS_KEY_ID") || is_set("AWS_SECRET_ACCESS_KEY"))
    return from_environment(sources);
  if (is_set("AWS_WEB_IDENTITY_TOKEN_FILE"))
    return from_web_identity(sources);
  auto path = variable_or(sources, "AWS_SHARED_CREDENTIALS_FILE",
                          is_set("HOME") ? sources.variable("HOME") + "/.aws/credentials" : "");
  if (std::error_code ignored; std::filesystem::exists(path, ignored))
    return from(path, read_profile_file(sources, path));
  return fail(errc::invalid_config,
              "no credentials found: set object_store_credentials_file, or AWS_ACCESS_KEY_ID and "
              "AWS_SECRET_ACCESS_KEY. For the role of a container or an EC2 instance, set object_store_credentials to "
              "'container' or 'instance'");
}

} // namespace

result<credentials> obtain_credentials(const credential_sources& sources) {
  if (sources.choice == "file")
    return from_configured_file(sources);
  if (sources.choice == "environment")
    return from_environment(sources);
  if (sources.choice == "web_identity")
    return from_web_identity(sources);
  if (sources.choice == "container")
    return from("the container endpoint (object_store_credentials)", ask_container(sources));
  if (sources.choice == "instance")
    return from("the instance metadata service (object_store_credentials)", ask_instance(sources));
  return from_first_configured(sources);
}

} // namespace troupe::objects
