#include "actors/kafka/handlers/actor_disclosure.hpp"

#include "actors/kafka/access/permissions.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/actor_secrets.hpp"
#include "runtime/metadata/copied_records.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>

namespace troupe::kafka {

namespace {

bool may_define_actors(const permissions& client) { return client.has(acl_operation::alter, acl_resource::cluster); }

bool may_read_records_of(const permissions& client, const worker::instance_status& instance) {
  const auto& name = instance.actor;
  const auto* configs = client.image().actors().find(name);
  if (configs == nullptr)
    return false;
  const auto actor = metadata::parse_actor(name, *configs);
  if (!actor)
    return false;
  auto topics = actor->inputs.empty() ? actor->outputs : actor->inputs;
  if (topics.empty() && !may_define_actors(client)) // it may write to any topic
    return false;
  topics.append_range(actor->tables);
  topics.append_range(instance.quoted_topics);
  // Its state, its open calls and its replayed letters may be of a former input.
  for (const auto role :
       {metadata::topic_role::changelog, metadata::topic_role::repartition, metadata::topic_role::replay})
    if (const auto* copies = client.image().find_topic(metadata::owned_topic(name, role)))
      for (const auto original : metadata::originals_of(client.image(), *copies))
        topics.emplace_back(original);
  return std::ranges::all_of(
      topics, [&](const std::string& topic) { return client.has(acl_operation::read, acl_resource::topic, topic); });
}

} // namespace

std::vector<worker::node_report> disclosed_reports(const operation_context& context) {
  auto reports = context.environment.workers->reports();
  if (!permissions::are_enforced(context))
    return reports;
  const permissions client{context, wire::api_key::describe_configs};
  for (auto& report : reports)
    for (auto& status : report.instances)
      if (status.quoted != worker::quoted_errors{} && !may_read_records_of(client, status))
        status.quoted = {};
  return reports;
}

bool may_unmask(const operation_context& context, const std::vector<std::string>& requested_keys,
                const std::string& key, const std::string& value) {
  if (std::ranges::count(requested_keys, metadata::unmasked_key) > 0)
    return !permissions::are_enforced(context) || may_define_actors({context, wire::api_key::describe_configs});
  // One guess for each request, as in a login.
  const auto prefix = metadata::known_value_key(key, "");
  const auto guess = std::ranges::find_if(requested_keys, [&](const auto& one) { return one.starts_with(prefix); });
  return guess != requested_keys.end()
         && *guess == prefix + strings::hex(security::digest(security::scram_hash::sha_256, value));
}

} // namespace troupe::kafka
