#include "runtime/object_store/credentials/sources.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/base/text.hpp"
#include "runtime/object_store/response_text.hpp"
#include "runtime/object_store/s3/location.hpp"
#include "runtime/object_store/s3/signature.hpp"
#include "runtime/security/http_client.hpp"
#include "runtime/security/text.hpp"

#include <array>
#include <set>

namespace troupe::objects {

namespace {

constexpr int service_attempts_max = 3;
constexpr std::int64_t service_retry_ms = 100;
/// Short enough for check_store to report an endpoint that does not respond.
constexpr std::int64_t instance_idle_max_ms = 1'200;
constexpr std::int64_t container_idle_max_ms = 2'000;
constexpr std::int64_t container_retry_ms = 1'000;
/// For a process that names no expiration, and would otherwise be run as often as a file is read.
constexpr std::int64_t process_keys_life_ms = 3'600'000;
constexpr int role_duration_max_s = 43'200;
constexpr std::string_view ecs_endpoint = "http://169.254.170.2";

struct lookup : credential_sources {
  aws_config aws;
};

struct patience {
  int attempts_max = 0;
  std::int64_t idle_max_ms = 0;
  std::int64_t retry_ms = service_retry_ms;
};

patience metadata_patience(const aws_config& aws, std::int64_t idle_max_ms, std::int64_t retry_ms) {
  return {aws.metadata_attempts_max.value_or(service_attempts_max),
          aws.metadata_timeout_s ? *aws.metadata_timeout_s * 1'000 : idle_max_ms, retry_ms};
}

struct service_request {
  std::string method = "GET";
  std::string url;
  header_map headers{};
  std::string body{};
  std::string secret{}; ///< is hidden in errors
};

result<std::string> ask(const lookup& sources, const service_request& request, const patience& waits) {
  http_call call{.queue = lane::credentials,
                 .method = request.method,
                 .url = request.url,
                 .headers = [headers = request.headers] { return headers; },
                 .body = {bytes::copy_of(request.body)},
                 .response_max_bytes = 64 * limits::kib,
                 .idle_max_ms = waits.idle_max_ms,
                 .ca_file = sources.aws.get("ca_bundle").value};
  for (int attempt = 1;; ++attempt) {
    auto outcome = sources.fetch(call);
    if (!outcome.failure && outcome.is_success())
      return std::string{outcome.body.view()};
    auto reported = parse_server_error(outcome.body.view()).value_or(server_error{});
    auto why = outcome.failure.value_or(
        error{is_transient(outcome.status, reported.code) ? errc::io_error : errc::authentication_failed,
              describe(outcome.status, reported, {request.secret})});
    if (attempt == waits.attempts_max || (why != errc::io_error && why != errc::timed_out))
      return fail(why.code, why.detail);
    call.delay_ms = attempt * waits.retry_ms;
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

std::string or_else(const std::string& value, const std::string& fallback) { return value.empty() ? fallback : value; }

result<credentials> from_configured_file(const lookup& sources) {
  auto parse = [&](const std::string& text) {
    return parse_credentials_file(text, selected_profile(sources.variable));
  };
  return from("object_store_credentials_file " + sources.file,
              security::read_small_file(sources.file).transform_error(as_misconfigured).and_then(parse));
}

result<credentials> from_environment(const lookup& sources) {
  const auto& value = sources.aws.variable;
  return from("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
              checked({value("AWS_ACCESS_KEY_ID"), value("AWS_SECRET_ACCESS_KEY"), value("AWS_SESSION_TOKEN")}));
}

/// `form` has the action. The request is signed if there are `keys`.
result<credentials> assume_role(const lookup& sources, const aws_profile& role, query_map form,
                                const credentials* keys) {
  auto service = locate_token_service(sources.aws, sources.region);
  if (!service)
    return fail(std::move(service));
  auto duration = aws_setting{role["duration_seconds"], "duration_seconds"}.number(role_duration_max_s);
  if (!duration)
    return fail(std::move(duration));
  form.insert({{"DurationSeconds", role["duration_seconds"]},
               {"RoleArn", role["role_arn"]},
               {"RoleSessionName", or_else(role["role_session_name"], "troupe")},
               {"Version", "2011-06-15"}});
  std::erase_if(form, [](const auto& field) { return field.second.empty(); });
  service_request request{.method = "POST",
                          .url = service->url,
                          .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                          .body = encode_query(form),
                          .secret = keys ? keys->session_token.reveal() : form.at("WebIdentityToken")};
  if (keys) {
    auto target = request.url.substr(request.url.find("://") + 3);
    auto host = target.substr(0, target.find('/'));
    request.headers.insert({{"host", host}, {"x-amz-content-sha256", sha256_text(request.body)}});
    request.headers = sign({"POST", or_else(target.substr(host.size()), "/"), {}, request.headers}, *keys,
                           service->region, sources.clock->wall().value(), "sts");
  }
  return ask(sources, request, {sources.aws.attempts_max.value_or(service_attempts_max), sources.timeout_ms})
      .and_then(parse_role_response);
}

result<credentials> assume_web_identity(const lookup& sources, const aws_profile& role) {
  if (role["web_identity_token_file"].empty() || role["role_arn"].empty())
    return fail(errc::invalid_config, "both the token file and the role must be set");
  auto token = security::read_secret_file(role["web_identity_token_file"]).transform_error(as_misconfigured);
  if (!token)
    return fail(std::move(token));
  return assume_role(sources, role, {{"Action", "AssumeRoleWithWebIdentity"}, {"WebIdentityToken", token->reveal()}},
                     nullptr);
}

result<credentials> from_web_identity(const lookup& sources) {
  aws_profile role;
  for (const auto* key : {"web_identity_token_file", "role_arn", "role_session_name"})
    role.values[key] = sources.aws.get(key).value;
  return from("the web identity in AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN", assume_web_identity(sources, role));
}

/// As in AWS's SDKs, plain HTTP is for loopback and for the agents of ECS and EKS only.
bool is_container_url(const std::string& url) {
  constexpr std::array<std::string_view, 3> agents{ecs_endpoint, "http://169.254.170.23", "http://[fd00:ec2::23]"};
  return security::is_private_url(url)
         || std::ranges::any_of(agents, [&url](auto agent) { return url.starts_with(std::string{agent} + '/'); });
}

result<credentials> ask_container(const lookup& sources) {
  auto path = sources.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  auto url = path.empty() ? sources.variable("AWS_CONTAINER_CREDENTIALS_FULL_URI") : std::string{ecs_endpoint} + path;
  if (!is_container_url(url))
    return fail(errc::invalid_config, "set AWS_CONTAINER_CREDENTIALS_RELATIVE_URI, or set "
                                      "AWS_CONTAINER_CREDENTIALS_FULL_URI to an HTTPS, loopback, ECS or EKS address");
  auto token_file = sources.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  auto token = token_file.empty() ? security::secret{sources.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN")}
                                  : security::read_secret_file(token_file).transform_error(as_misconfigured);
  if (!token)
    return fail(std::move(token));
  if (!is_header_value(token->reveal()))
    return fail(errc::invalid_config, "the authorization token has an unprintable character");
  service_request request{.url = url, .secret = token->reveal()};
  if (!token->empty())
    request.headers["authorization"] = token->reveal();
  return ask(sources, request, metadata_patience(sources.aws, container_idle_max_ms, container_retry_ms))
      .and_then(parse_credentials_json);
}

result<credentials> ask_instance(const lookup& sources) {
  if (security::is_same_name(sources.variable("AWS_EC2_METADATA_DISABLED"), "true"))
    return fail(errc::invalid_config, "AWS_EC2_METADATA_DISABLED is set");
  auto waits = metadata_patience(sources.aws, instance_idle_max_ms, service_retry_ms);
  auto base = instance_endpoint(sources.aws);
  base = base.substr(0, base.find_last_not_of('/') + 1) + '/' + "latest/";
  auto token = ask(
      sources,
      {.method = "PUT", .url = base + "api/token", .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}}}, waits);
  if (!token)
    return fail(token.error().code, token.error().detail + " (in a container, the instance's hop limit must be 2)");
  if (!is_header_value(*token))
    return fail(errc::malformed, "the session token has an unprintable character");
  service_request request{.url = base + "meta-data/iam/security-credentials/",
                          .headers = {{"x-aws-ec2-metadata-token", *token}},
                          .secret = *token};
  auto roles = ask(sources, request, waits);
  if (!roles)
    return fail(roles.error().code, roles.error().detail + " (the instance needs an IAM role)");
  request.url += encode_path(roles->substr(0, roles->find_first_of("\r\n")));
  return ask(sources, request, waits).and_then(parse_credentials_json);
}

/// What a profile has without assuming a role.
result<credentials> own_credentials(const lookup& sources, const std::string& name) {
  auto profile = sources.aws.profiles[name];
  if (auto command = profile["credential_process"]; !command.empty())
    return sources.run(command).and_then(parse_process_output).transform([&](credentials keys) {
      keys.expires_at_ms = keys.expires_at_ms.value_or(sources.clock->wall().value() + process_keys_life_ms);
      return keys;
    });
  if (auto keys = keys_in(profile))
    return checked(*keys);
  for (const std::string key : {"sso_session", "sso_start_url", "login_session"})
    if (!profile[key].empty())
      return fail(errc::invalid_config, key
                                            + " is not supported: use another profile whose credential_process is `aws "
                                              "configure export-credentials --profile "
                                            + printable(name) + "`");
  return fail(errc::invalid_config, "no keys, role_arn or credential_process in the profile [" + printable(name)
                                        + "]: check AWS_PROFILE and source_profile, or set object_store_credentials");
}

result<credentials> from_credential_source(const lookup& sources, const std::string& name) {
  if (security::is_same_name(name, "Environment"))
    return from_environment(sources);
  if (security::is_same_name(name, "EcsContainer"))
    return ask_container(sources);
  if (security::is_same_name(name, "Ec2InstanceMetadata"))
    return ask_instance(sources);
  return aws_setting{name, "credential_source"}.invalid("use Environment, EcsContainer or Ec2InstanceMetadata");
}

/// As in AWS's SDKs, a chain of roles ends at the first source_profile that has keys, which may be the profile itself.
result<credentials> resolve_profile(const lookup& sources, const std::string& name, std::set<std::string> chain) {
  auto profile = sources.aws.profiles[name];
  if (profile["role_arn"].empty() || (!chain.empty() && keys_in(profile)))
    return own_credentials(sources, name);
  if (!profile["web_identity_token_file"].empty())
    return assume_web_identity(sources, profile);
  auto invalid = [&](const char* why) { return fail(errc::invalid_config, "[" + printable(name) + "] " + why); };
  auto parent = profile["source_profile"];
  if (!chain.insert(name).second)
    return invalid("is in a loop of source_profile");
  if (!profile["mfa_serial"].empty())
    return invalid("has mfa_serial, but Troupe cannot ask for a code");
  if (parent.empty() == profile["credential_source"].empty())
    return invalid("has role_arn, which needs either source_profile or credential_source");
  auto keys = parent.empty() ? from_credential_source(sources, profile["credential_source"])
                             : resolve_profile(sources, parent, std::move(chain));
  return keys
             ? assume_role(sources, profile, {{"Action", "AssumeRole"}, {"ExternalId", profile["external_id"]}}, &*keys)
             : keys;
}

result<credentials> from_profile(const lookup& sources) {
  const auto& aws = sources.aws;
  auto name = selected_profile(aws.variable);
  return from("the profile [" + printable(name) + "] of " + or_else(aws.files, "AWS_CONFIG_FILE, which does not exist"),
              aws.unreadable_credentials.empty() ? resolve_profile(sources, name, {})
                                                 : fail(errc::invalid_config, aws.unreadable_credentials));
}

result<credentials> from_first_configured(const lookup& sources) {
  auto is_set = [&sources](const char* name) { return !sources.variable(name).empty(); };
  if (!sources.file.empty())
    return from_configured_file(sources);
  const auto name = selected_profile(sources.aws.variable);
  const auto profile = sources.aws.profiles[name];
  if (name != "default" && profile.values.empty() && !sources.aws.profiles.sections.contains(name)
      && !sources.aws.files.empty())
    return from_profile(sources);
  if (is_set("AWS_ACCESS_KEY_ID") || is_set("AWS_SECRET_ACCESS_KEY"))
    return from_environment(sources);
  if (is_set("AWS_WEB_IDENTITY_TOKEN_FILE") && profile["source_profile"].empty()
      && profile["credential_source"].empty())
    return from_web_identity(sources);
  if (!sources.aws.files.empty())
    return from_profile(sources);
  return fail(errc::invalid_config,
              "no credentials found: set object_store_credentials_file, or AWS_ACCESS_KEY_ID and "
              "AWS_SECRET_ACCESS_KEY. For the role of a container or an EC2 instance, set object_store_credentials to "
              "'container' or 'instance'");
}

} // namespace

result<token_service> locate_token_service(const aws_config& aws, const std::string& bucket_region) {
  auto region = aws.region(bucket_region);
  if (!region)
    return fail(std::move(region));
  if (auto [url, origin] = aws.endpoint("sts"); !url.empty()) {
    if (!security::is_private_url(url) || !is_header_value(url))
      return fail(errc::invalid_config, origin + " must use https:// for STS, unless it is a loopback address");
    return token_service{url, *region};
  }
  auto url = aws.amazon_endpoint("sts", *region);
  auto has_global = url == "https://sts." + *region + ".amazonaws.com" && !region->starts_with("us-gov-");
  if (has_global && aws.is("sts_regional_endpoints", "legacy"))
    return token_service{"https://sts.amazonaws.com", "us-east-1"};
  return token_service{url, *region};
}

std::string instance_endpoint(const aws_config& aws) {
  return or_else(aws.get("ec2_metadata_service_endpoint").value, aws.is("ec2_metadata_service_endpoint_mode", "ipv6")
                                                                     ? "http://[fd00:ec2::254]"
                                                                     : "http://169.254.169.254");
}

result<credentials> obtain_credentials(const credential_sources& given) {
  auto aws = aws_config::load(given.variable);
  if (!aws)
    return fail(std::move(aws));
  const lookup sources{given, std::move(*aws)};
  if (sources.choice == "profile")
    return from_profile(sources);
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
