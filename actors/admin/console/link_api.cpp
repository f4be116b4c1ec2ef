// Cluster links.
#include "actors/admin/console/api.hpp"
#include "actors/admin_client/link_admin.hpp"
#include "runtime/mirror/report/status_json.hpp"

namespace troupe::admin {

namespace {

/// A page is polled, so it shows the other brokers' reports rather than wait for one that hangs.
admin_client impatient_link_client(const api_call& call) {
  return admin_client{call.admin.access(), {.timeout_ms = 2'000}};
}

result<json> get_links(api_call& call) {
  auto admin = impatient_link_client(call);
  return command::describe_links(admin).map([](const links::overview& all) {
    auto rows = json::array();
    for (const auto& link : all.links)
      rows.emplace_back(links::summary_json(links::status_of(all, link)));
    return json{{"links", std::move(rows)}};
  });
}

result<json> get_link(api_call& call) {
  auto admin = impatient_link_client(call);
  return command::describe_link(admin, std::string{call.arguments.text("name")})
      .map([](const links::link_status& status) { return json(links::status_json(status)); });
}

template <metadata::link_action Action>
result<json> post_link_action(api_call& call) {
  return command::alter_link(call.admin, Action, {.name = std::string{call.arguments.text("name")}}).map(acknowledged);
}

} // namespace

route_list link_api() {
  auto name = parameter::text("name").required();
  return {{"links", route_kind::cluster_read, get_links},
          {"link", route_kind::cluster_read, get_link, {name}},
          {"links/pause", route_kind::write, post_link_action<metadata::link_action::pause>, {name}},
          {"links/resume", route_kind::write, post_link_action<metadata::link_action::resume>, {name}}};
}

} // namespace troupe::admin
