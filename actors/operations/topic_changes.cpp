#include "actors/operations/topic_changes.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/wire/find_schema_registry.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

bool is_deletion_disabled(admin_client& admin, std::int32_t broker) {
  auto configs = admin.describe_configs({admin_client::resource_type::broker, std::to_string(broker)});
  return configs && std::ranges::any_of(*configs, [](const auto& one) {
           return one.name == "delete.topic.enable" && one.value == "false";
         });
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
  const auto is_disabled = is_deletion_disabled(admin, cluster->controller);
  admin_client::outcomes all;
  for (const auto& name : names)
    if (std::ranges::count(*topics, name, &admin_client::topic_info::name) == 0)
      all.push_back({name, wire::error_code::unknown_topic_or_partition});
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
  discard_list warnings;
  auto warning = [&](const std::string& actor) {
    return "Actor " + actor + " has state by the partitions of " + topic
           + ". An entity or a type with key_of() stops until it is rescaled: `troupe actor rescale " + actor
           + " --partitions " + std::to_string(partitions)
           + "` does both. The state of other types does not follow its keys.";
  };
  if (auto found = admin.describe_topic(topic); found && std::ssize(found->partitions) < partitions)
    std::ranges::transform(stateful_readers(admin, topic).value_or(discard_list{}), std::back_inserter(warnings),
                           warning);
  return warnings;
}

} // namespace troupe::command
