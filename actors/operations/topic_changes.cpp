#include "actors/operations/topic_changes.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/link_admin.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/actor_traits.hpp"
#include "actors/operations/permission_check.hpp"
#include "runtime/metadata/partition_growth.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/wire/find_schema_registry.hpp"

#include <algorithm>

namespace troupe::operations {

namespace {

bool has_config(admin_client& admin, const admin_client::resource& of, std::string_view name, std::string_view value) {
  auto configs = admin.describe_configs(of);
  return configs
         && std::ranges::any_of(*configs, [&](const auto& one) { return one.name == name && one.value == value; });
}

admin_client::outcome deletion_permission(admin_client& admin, const std::string& topic) {
  const auto allowed = check_permissions(admin, {{acl_operation::remove, acl_resource::topic, topic}});
  if (allowed)
    return {topic, wire::error_code::none};
  if (allowed.error() == errc::permission_denied)
    return {topic, wire::error_code::topic_authorization_failed, "this needs Delete on the topic"};
  return {topic, wire::error_code::unknown_server_error, allowed.error().detail};
}

admin_client::outcome record_deletion_refusal(admin_client& admin, const std::string& topic) {
  if (auto permission = deletion_permission(admin, topic); !permission.ok())
    return permission;
  auto is_mirror = [](const auto& one) {
    return static_cast<metadata::mirror_state>(one.state) != metadata::mirror_state::promoted;
  };
  const auto linked =
      admin.call_any<wire::describe_links_response>(wire::describe_links_request{.topics = std::vector{topic}});
  if (has_config(admin, {.name = topic}, "cleanup.policy", "compact")
      || (linked && std::ranges::any_of(linked->topics, is_mirror)))
    return {topic, wire::error_code::policy_violation, "the topic is compacted, or is a read-only mirror"};
  return {topic, wire::error_code::none};
}

bool serves_registry(admin_client& admin, std::int32_t broker) {
  auto found = admin.call_broker<wire::find_schema_registry_response>(broker, wire::find_schema_registry_request{});
  return found && found->is_built_in;
}

} // namespace

result<admin_client::outcomes> expected_topic_deletions(admin_client& admin, const std::vector<std::string>& names) {
  auto topics = admin.list_topics();
  auto cluster = topics.and_then([&](const auto&) { return admin.describe_cluster(); });
  if (!cluster)
    return fail(std::move(cluster));
  const auto is_disabled = has_config(admin, {admin_client::resource_type::broker, std::to_string(cluster->controller)},
                                      "delete.topic.enable", "false");
  admin_client::outcomes all;
  for (const auto& name : names)
    if (std::ranges::count(*topics, name, &admin_client::topic_info::name) == 0 && !is_hidden_topic(admin, name))
      all.push_back({name, wire::error_code::unknown_topic_or_partition});
    else if (auto permission = deletion_permission(admin, name); !permission.ok())
      all.push_back(std::move(permission));
    else if (is_disabled)
      all.push_back({name, wire::error_code::topic_deletion_disabled, "delete.topic.enable is false"});
    else if (name == metadata::schemas_topic_name && serves_registry(admin, cluster->controller))
      all.push_back({name, wire::error_code::topic_deletion_disabled,
                     "it cannot be deleted while schema_registry_listener is set"});
    else
      all.push_back({name, wire::error_code::none});
  return all;
}

discard_list partition_discards(admin_client& admin, const std::string& topic, std::int32_t partitions) {
  const auto found = admin.describe_topic(topic);
  if (found && std::ssize(found->partitions) >= partitions)
    return {};
  discard_list warnings;
  auto warning = [&](const std::string& actor) { return metadata::growth_warning(actor, topic, partitions); };
  const auto readers =
      found.and_then([&](const auto&) { return row_loss_by_growth(admin, topic); }).and_then([&](const auto& loss) {
        if (loss)
          warnings.push_back("With more partitions, " + *loss + '.');
        return stateful_readers(admin, topic);
      });
  if (readers)
    std::ranges::transform(*readers, std::back_inserter(warnings), warning);
  else if (admin_requests::is_unavailable(readers.error()))
    warnings.push_back("It is unknown whether an actor has state by the partitions of " + topic + ": "
                       + readers.error().detail);
  return warnings;
}

result<admin_client::outcome> add_partitions(admin_client& admin, const std::string& topic, std::int32_t partitions,
                                             bool is_dry_run) {
  return admin.create_partitions({{topic, partitions}}, is_dry_run).transform([](const auto& all) {
    return all.at(0);
  });
}

/// Needs the end of the log only if the answer depends on it: on full disks, a new leader may never learn it.
result<admin_client::partition_offsets> deletion_offsets(admin_client& client, const admin_client::topic_info& topic,
                                                         const admin_requests::start_point& where) {
  if (where.where == admin_requests::start_point::kind::at_time) {
    auto found = client.list_offsets(topic, timestamp_ms{where.number});
    if (!found || std::ranges::none_of(*found, [](const auto& one) { return one.second == no_offset; }))
      return found;
  }
  return admin_requests::resolve_start(client, topic, where);
}

result<std::vector<admin_client::deleted_records>> delete_records_before(admin_client& admin,
                                                                         const admin_client::topic_info& topic,
                                                                         const admin_client::partition_offsets& before,
                                                                         bool is_dry_run) {
  if (!is_dry_run)
    return admin.delete_records(topic.name, before);
  auto starts = admin.list_offsets(topic, admin_client::earliest);
  auto ends = starts ? admin.list_offsets(topic, admin_client::latest) : starts;
  if (!ends)
    return fail(std::move(ends));
  const auto refusal = record_deletion_refusal(admin, topic.name);
  std::vector<admin_client::deleted_records> all;
  for (auto [partition, at] : before) {
    auto code = refusal.ok() && at > ends->at(partition) ? wire::error_code::offset_out_of_range : refusal.code;
    all.push_back({{topic.name, code, refusal.message, partition}, std::max(at, starts->at(partition))});
  }
  return all;
}

} // namespace troupe::operations
