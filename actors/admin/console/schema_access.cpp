#include "actors/admin/console/schema_access.hpp"

#include "actors/registry/gateway.hpp"
#include "runtime/registry/registry.hpp"

namespace troupe::admin {

namespace {

/// The browser polls, and should see the cause of a failure soon.
constexpr std::int64_t registry_deadline_ms = 3'000;

} // namespace

bool has_schema_registry(const admin_environment& environment) {
  return environment.schemas || !environment.schema_registry_url.empty();
}

bool may_see_subject(const api_call& call, std::string_view subject) {
  return call.may_describe(troupe::registry::topic_of_subject(subject));
}

result<schema_client::registry_client> registry_for(const api_call& call) {
  const auto& environment = call.request.environment;
  if (!has_schema_registry(environment))
    return fail(errc::not_found, "this node has neither schema_registry_listener nor schema_registry_url");
  if (environment.schemas) {
    auto exchange = [gateway = environment.schemas, user = call.request.user](const schema_client::request& one) {
      auto got = gateway->call(one.method, one.target, one.body, user);
      return result<schema_client::response>{{static_cast<int>(got.status), std::move(got.body)}};
    };
    return schema_client::registry_client{{{"this node", exchange}}, {.deadline_ms = registry_deadline_ms}};
  }
  const auto& path = environment.schema_registry_properties_file;
  auto settings = path.empty() ? schema_client::http_settings{} : schema_client::read_registry_properties(path);
  if (!settings && !call.may_describe_cluster())
    settings.error().detail = "cannot use schema_registry_properties_file; the cause needs Describe on the cluster";
  if (!settings)
    return fail(std::move(settings));
  settings->urls = environment.schema_registry_url;
  return schema_client::registry_client::connect(*settings, {.deadline_ms = registry_deadline_ms});
}

} // namespace troupe::admin
