#include "actors/admin/console/api.hpp"

#include "actors/admin/access_control.hpp"

#include <cctype>

namespace troupe::admin {

bool api_call::allows(metadata::acl_operation operation, metadata::acl_resource resource, std::string_view name) const {
  return is_authorized(request.environment, image(), request.user, operation, resource, name);
}

bool api_call::matches_filter(std::string_view name) const {
  auto filter = arguments.text("filter");
  auto is_same = [](unsigned char a, unsigned char b) { return std::tolower(a) == std::tolower(b); };
  return filter.empty() || !std::ranges::search(name, filter, is_same).empty();
}

const api_route* find_route(std::string_view path) {
  static const std::array families{cluster_api(),     topic_api(),    record_api(),  group_api(),
                                   transaction_api(), topology_api(), security_api()};
  if (path.starts_with(api_path_prefix))
    for (const auto& family : families)
      for (const auto& route : family)
        if (route.name == path.substr(api_path_prefix.size()))
          return &route;
  return nullptr;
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
