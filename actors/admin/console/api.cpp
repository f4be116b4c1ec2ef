#include "actors/admin/console/api.hpp"

#include "actors/admin/access_control.hpp"
#include "actors/admin/console/relay.hpp"
#include "runtime/base/strings.hpp"

namespace troupe::admin {

bool api_call::allows(metadata::acl_operation operation, metadata::acl_resource resource, std::string_view name) const {
  return is_authorized(request.environment, image(), request.user, operation, resource, name);
}

bool api_call::matches_filter(std::string_view name) const {
  return strings::lower(name).find(strings::lower(arguments.text("filter"))) != std::string::npos;
}

route_match find_route(const http_request& request) {
  static const auto routes = [] {
    http::router<api_route> all;
    for (const auto& family :
         {cluster_api(), topic_api(), record_api(), trace_api(), schema_api(), group_api(), transaction_api(),
          link_api(), topology_api(), actor_call_api(), failure_api(), security_api()})
      for (auto route : family) {
        if (std::ranges::count(route.parameters, "dry_run", &parameter::name) > 0)
          route.parameters.push_back(parameter::text("digest")); // see confirmation.hpp
        all.add(route.kind == route_kind::query || route.kind == route_kind::write ? "POST" : "GET",
                std::string{api_path_prefix}.append(route.name), route);
      }
    return all;
  }();
  return routes.find(request);
}

remote::cluster_connection client_connection(const api_call& call) {
  auto user = call.request.user;
  user.is_console = true;
  return remote::connect_in_node(call.admin.access().system(), call.request.environment.console->native_listener, user);
}

json traffic_json(const std::optional<traffic>& per_second) {
  if (!per_second)
    return nullptr;
  auto [records_in, bytes_in, bytes_out] = *per_second;
  return {{"records_in", records_in}, {"bytes_in", bytes_in}, {"bytes_out", bytes_out}};
}

json partitions_json(const admin_client::partitions_by_topic& partitions) {
  auto out = json::object();
  for (const auto& [topic, numbers] : partitions)
    for (auto number : numbers)
      out[topic].push_back(number.value());
  return out;
}

} // namespace troupe::admin
