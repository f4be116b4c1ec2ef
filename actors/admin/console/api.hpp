// The console's JSON API below /v2/. Handlers block, on the threads of console_service.
#pragma once

#include "actors/admin/console/arguments.hpp"
#include "actors/admin/console/cluster_stats.hpp"
#include "actors/admin/console/service.hpp"
#include "actors/http/router.hpp"
#include "actors/remote/cluster_connection.hpp"

#include <nlohmann/json.hpp>
#include <troupe/admin.hpp>

namespace troupe::admin {

using nlohmann::json;

struct api_call {
  const console_request& request;
  const api_arguments& arguments;
  admin_client& admin;                         ///< acts as the user, so the brokers apply ACLs and quotas, and audit
  std::function<const cluster_stats&()> stats; ///< not filtered by ACLs; the same for the whole call
  fetch_cache* fetched = nullptr;

  const metadata::metadata_image& image() const { return *request.view->image; }
  /// For data that does not come through `admin`. A denial is not audited.
  bool allows(metadata::acl_operation operation, metadata::acl_resource resource, std::string_view name = {}) const;
  bool may_describe(std::string_view topic) const {
    return allows(metadata::acl_operation::describe, metadata::acl_resource::topic, topic);
  }
  bool may_describe_cluster() const {
    return allows(metadata::acl_operation::describe, metadata::acl_resource::cluster);
  }
  /// Whether the name contains the argument `filter`, ignoring case.
  bool matches_filter(std::string_view name) const;
  /// False once a handler that loops should return what it has.
  bool has_time() const { return std::chrono::steady_clock::now() < request.received + std::chrono::seconds{5}; }
};

enum class route_kind : std::uint8_t {
  read,         ///< GET
  cluster_read, ///< GET, with Describe on the cluster
  query,        ///< a POST that changes nothing
  write,        ///< POST
};

struct api_route {
  std::string_view name;
  route_kind kind;
  result<json> (*handle)(api_call&);
  std::vector<parameter> parameters{};
  std::optional<metadata::quota_type> quota{}; ///< a user who has exceeded it is refused
  bool waits_for_actor = false;                ///< it runs on other threads, so that it cannot block the console
  bool checks_own_plan = false; ///< its handler calls check_digest(), because planning twice would take too long
};

using route_list = std::vector<api_route>;

route_list cluster_api();
route_list topic_api();
route_list record_api();
route_list trace_api();
route_list schema_api();
route_list group_api();
route_list transaction_api();
route_list link_api();
route_list topology_api();
route_list actor_call_api();
route_list failure_api();
route_list security_api();

using route_match = http::router<api_route>::match;
route_match find_route(const http_request& request);

/// Producers and consumers need metadata, which the request's own connection does not have.
remote::cluster_connection client_connection(const api_call& call);

/// A topic's partitions, health, size and rates. Totals are null unless every leader has reported.
json topic_summary(const metadata::topic& topic, const cluster_stats& stats);
/// The topic, reduced to the argument `partition` if there is one.
result<admin_client::topic_info> chosen_partitions(api_call& call, const std::string& topic);
/// The argument `name`, unless that is an internal topic.
result<std::string> changeable_topic(const api_call& call);
/// The groups that match the arguments `filter` and `topic`, with their lag by topic.
result<json> group_summaries(api_call& call);

json traffic_json(const std::optional<traffic>& per_second);
json partitions_json(const admin_client::partitions_by_topic& partitions);

template <class T>
json or_null(const std::optional<T>& value) {
  return value ? json(*value) : json();
}

/// The response of a change that returns nothing.
inline json acknowledged() { return json::object(); }

} // namespace troupe::admin
