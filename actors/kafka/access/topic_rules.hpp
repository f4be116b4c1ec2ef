// The authorization rules of the APIs on topics, their records and their configs.
#pragma once

#include "actors/kafka/access/partition_errors.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/create_partitions.hpp"
#include "runtime/wire/create_topics.hpp"
#include "runtime/wire/delete_records.hpp"
#include "runtime/wire/delete_topics.hpp"
#include "runtime/wire/describe_configs.hpp"
#include "runtime/wire/describe_producers.hpp"
#include "runtime/wire/describe_tiers.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "runtime/wire/offset_for_leader_epoch.hpp"
#include "runtime/wire/produce.hpp"

namespace troupe::kafka::rules {

inline bool has_transactional_batch(const wire::produce_request& request) {
  for (const auto& topic : request.topic_data)
    for (const auto& partition : topic.partition_data)
      if (partition.records)
        if (auto batch = record::batch_view::parse(partition.records->view()); batch && batch->is_transactional())
          return true;
  return false;
}

inline void produce(guard<wire::produce_request, wire::produce_response>& call) {
  call.has_response = call.request.acks != 0;
  if (call.request.transactional_id)
    call.require(op::write, on::transactional_id, *call.request.transactional_id);
  else if (has_transactional_batch(call.request))
    call.refuse(on::transactional_id);
  if (call.refusal)
    fail_topics(call.request.topic_data, call.refusal->responses, call.code);
  else
    screen_topics(call, call.request.topic_data, &wire::produce_response::responses, op::write);
}

inline void list_offsets(guard<wire::list_offsets_request, wire::list_offsets_response>& call) {
  screen_topics(call, call.request.topics, &wire::list_offsets_response::topics, op::describe);
}

inline void
offset_for_leader_epoch(guard<wire::offset_for_leader_epoch_request, wire::offset_for_leader_epoch_response>& call) {
  if (!call.client.has(op::cluster_action, on::cluster))
    screen_topics(call, call.request.topics, &wire::offset_for_leader_epoch_response::topics, op::describe);
}

inline void delete_records(guard<wire::delete_records_request, wire::delete_records_response>& call) {
  screen_topics(call, call.request.topics, &wire::delete_records_response::topics, op::remove);
}

inline void describe_producers(guard<wire::describe_producers_request, wire::describe_producers_response>& call) {
  screen_topics(call, call.request.topics, &wire::describe_producers_response::topics, op::read);
}

/// Charges controller_mutation_rate. From version `strict_since` on, a client over its quota is rejected; older ones
/// are only throttled (KIP-599). A count that the controller will reject costs nothing.
std::int16_t charge_partitions(auto& call, std::int64_t partitions, wire::api_version strict_since) {
  if (partitions <= 0 || partitions > limits::partitions_per_topic_max)
    return 0;
  auto client_id = call.header.client_id.value_or("");
  auto is_rejected = call.header.version >= strict_since && call.client.charge_mutations(client_id, 0) > 0;
  call.throttle_ms = call.client.charge_mutations(client_id, is_rejected ? 0 : partitions);
  return wire::number(is_rejected ? wire::error_code::throttling_quota_exceeded : wire::error_code::none);
}

inline void create_topics(guard<wire::create_topics_request, wire::create_topics_response>& call) {
  call.screen(call.request.topics, &wire::create_topics_response::topics, [&](const auto& topic, auto& outcome) -> int {
    outcome.name = topic.name;
    if (!call.client.check_create(topic.name))
      return denial_code(on::topic);
    if (call.request.validate_only || call.client.image().find_topic(topic.name))
      return 0;
    auto implied = topic.assignments.empty() ? call.client.default_partitions() : std::ssize(topic.assignments);
    return charge_partitions(call, topic.num_partitions == -1 ? implied : topic.num_partitions, 6);
  });
  auto is_visible = [&](const auto& topic) { return call.client.has(op::describe_configs, on::topic, topic.name); };
  if (std::all_of(call.request.topics.begin(), call.request.topics.end(), is_visible))
    return;
  call.amend([](wire::create_topics_response& response, const permissions& client) {
    for (auto& topic : response.topics)
      if (topic.error_code == 0 && !client.has(op::describe_configs, on::topic, topic.name)) {
        topic.num_partitions = topic.replication_factor = -1;
        topic.configs.reset();
        topic.topic_config_error_code = denial_code(on::topic);
      }
  });
}

// A restored topic can read any objects in the store, so Create alone is not enough.
inline void restore_topic(guard<wire::restore_topic_request, wire::restore_topic_response>& call) {
  const auto& request = call.request;
  if (!call.require(op::alter, on::cluster) || request.changes_holds())
    return;
  if (!request.unused_partitions.empty()) // the topic is replaced next
    call.require(op::remove, on::topic, request.name);
  else if (request.object_keys.empty() && !request.copies_borrowed && !call.client.check_create(request.name))
    call.refuse(on::topic, call.client.message_for(denial_code(on::topic)));
}

// The handler filters a listing of all topics.
inline void describe_tiers(guard<wire::describe_tiers_request, wire::describe_tiers_response>& call) {
  if (call.request.topics)
    call.screen(*call.request.topics, &wire::describe_tiers_response::topics, [&](const auto& name, auto& outcome) {
      outcome.name = name;
      return call.denial(op::describe, on::topic, name);
    });
}

// Unless the client may delete every topic, a topic that this broker does not know yet is not passed on unchecked.
// As in Kafka, deleting by name also needs Describe, and deleting by id does not.
inline void delete_topics(guard<wire::delete_topics_request, wire::delete_topics_response>& call) {
  auto may_delete_all = call.client.has(op::remove, on::cluster);
  auto charge = [&](const metadata::topic* topic) {
    return charge_partitions(call, topic ? std::ssize(topic->partitions) : 0, 5);
  };
  auto by_name = [&](const std::string& name) -> int {
    auto* topic = call.client.image().find_topic(name);
    if (may_delete_all)
      return charge(topic);
    if (call.client.check(op::remove, on::topic, name) && call.client.check(op::describe, on::topic, name))
      return charge(topic);
    auto is_missing = !topic && call.client.has(op::describe, on::topic, name);
    return is_missing ? wire::number(wire::error_code::unknown_topic_or_partition) : denial_code(on::topic);
  };
  call.screen(call.request.topic_names, &wire::delete_topics_response::responses, [&](const auto& name, auto& outcome) {
    outcome.name = name;
    return by_name(name);
  });
  call.screen(
      call.request.topics, &wire::delete_topics_response::responses, [&](const auto& topic, auto& outcome) -> int {
        outcome.name = topic.name;
        outcome.topic_id = topic.topic_id;
        if (topic.topic_id.is_zero())
          return by_name(topic.name.value_or(""));
        auto has_name = !topic.name.value_or("").empty();
        if (auto* found = call.client.image().find_topic(topic.topic_id); found && !has_name) {
          if (call.client.has(op::describe, on::topic, found->name))
            outcome.name = found->name;
          return may_delete_all || call.client.check(op::remove, on::topic, found->name) ? charge(found)
                                                                                         : denial_code(on::topic);
        }
        return may_delete_all
                   ? 0
                   : wire::number(has_name ? wire::error_code::invalid_request : wire::error_code::unknown_topic_id);
      });
}

inline void create_partitions(guard<wire::create_partitions_request, wire::create_partitions_response>& call) {
  call.screen(call.request.topics, &wire::create_partitions_response::results,
              [&](const auto& topic, auto& outcome) -> int {
                outcome.name = topic.name;
                auto code = call.denial(op::alter, on::topic, topic.name);
                auto* known = call.client.image().find_topic(topic.name);
                if (code != 0 || !known || call.request.validate_only)
                  return code;
                return charge_partitions(call, topic.count - std::ssize(known->partitions), 3);
              });
}

/// Whether it lets a restored topic delete the objects of its source, which is another topic.
bool takes_ownership(const metadata::metadata_image& image, const auto& resource) {
  const auto* topic = image.find_topic(resource.resource_name);
  return !(topic && metadata::is_set(topic->configs, metadata::delete_restored_key))
         && std::ranges::any_of(resource.configs, [](const auto& config) {
              return metadata::is_set({{config.name, config.value.value_or("false")}}, metadata::delete_restored_key);
            });
}

/// An owner may prune its entry later, so recording one needs the permission to delete the resource. A group is never
/// pruned, so the permission to configure it is enough.
auto declaration_denial(auto& call, std::string_view entry, op operation) {
  constexpr std::string_view topic_prefix = "topic ";
  constexpr std::string_view group_prefix = "group ";
  if (operation == op::describe_configs) // the entries include ACLs and users
    return call.denial(op::describe, on::cluster);
  if (entry.starts_with(topic_prefix))
    return call.denial(op::remove, on::topic, entry.substr(topic_prefix.size()));
  if (entry.starts_with(group_prefix))
    return call.denial(op::alter_configs, on::group, entry.substr(group_prefix.size()));
  return call.denial(entry.starts_with("quota ") ? op::alter_configs : op::alter, on::cluster);
}

/// The owner reads, writes and deletes the topic's records, so only a client that may do the same can hand it over.
bool may_set_owner(auto& call, const auto& resource) {
  const auto* topic = call.client.image().find_topic(resource.resource_name);
  const auto names_owner = std::ranges::any_of(resource.configs, [](const auto& config) {
    return config.name == metadata::owner_key && !config.value.value_or("").empty();
  });
  if (!names_owner || (topic && metadata::is_owned(*topic)))
    return true;
  return std::ranges::all_of(std::array{op::read, op::write, op::remove},
                             [&](op needed) { return call.client.check(needed, on::topic, resource.resource_name); });
}

// An actor's definition names the principal that it runs as, so changing one is as powerful as creating ACLs.
void screen_configs(auto& call, auto results, op operation) {
  call.screen(call.request.resources, results, [&](const auto& resource, auto& outcome) {
    outcome.resource_type = resource.resource_type;
    outcome.resource_name = resource.resource_name;
    switch (static_cast<metadata::resource_kind>(resource.resource_type)) {
    case metadata::resource_kind::topic:
      if constexpr (requires { resource.configs; })
        if (takes_ownership(call.client.image(), resource) && !call.client.check(op::alter, on::cluster))
          return denial_code(on::cluster);
      if constexpr (requires { resource.configs; })
        if (!may_set_owner(call, resource))
          return denial_code(on::topic);
      return call.denial(operation, on::topic, resource.resource_name);
    case metadata::resource_kind::group:
      if constexpr (requires { resource.configs; }) // brokers write dead letters on this client's authority
        for (const auto& config : resource.configs)
          if (config.name == metadata::dead_letter_topic_config && !config.value.value_or("").empty()
              && !call.client.check(op::write, on::topic, strings::trim(*config.value)))
            return denial_code(on::topic);
      return call.denial(operation, on::group, resource.resource_name);
    case metadata::resource_kind::actor:
      return call.denial(operation == op::alter_configs ? op::alter : operation, on::cluster);
    case metadata::resource_kind::declaration:
      return declaration_denial(call, resource.resource_name, operation);
    default:
      return call.denial(operation, on::cluster);
    }
  });
}

inline void describe_configs(guard<wire::describe_configs_request, wire::describe_configs_response>& call) {
  screen_configs(call, &wire::describe_configs_response::results, op::describe_configs);
}

inline void alter_configs(guard<wire::alter_configs_request, wire::alter_configs_response>& call) {
  screen_configs(call, &wire::alter_configs_response::responses, op::alter_configs);
}

inline void incremental_alter_configs(
    guard<wire::incremental_alter_configs_request, wire::incremental_alter_configs_response>& call) {
  screen_configs(call, &wire::incremental_alter_configs_response::responses, op::alter_configs);
}

} // namespace troupe::kafka::rules
