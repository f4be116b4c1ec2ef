// The admin client's topic and config calls.
#include "actors/admin_client/routing.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/create_partitions.hpp"
#include "runtime/wire/create_topics.hpp"
#include "runtime/wire/delete_topics.hpp"
#include "runtime/wire/describe_configs.hpp"

#include <charconv>
#include <set>

namespace troupe {

namespace {

admin_client::topic_info to_topic_info(const wire::metadata_response::metadata_response_topic& from) {
  admin_client::topic_info topic{from.name.value_or(""), from.topic_id, from.is_internal, {}};
  for (const auto& p : from.partitions) {
    auto has_leader = p.error_code == 0 || p.error_code == wire::number(wire::error_code::replica_not_available);
    topic.partitions.push_back(
        {partition_id{p.partition_index}, has_leader ? p.leader_id : -1, p.leader_epoch, p.replica_nodes, p.isr_nodes});
  }
  std::ranges::sort(topic.partitions, {}, &admin_client::partition_info::partition);
  return topic;
}

result<void> all_succeeded(const admin_client::outcomes& all) {
  for (const auto& one : all)
    if (!one.ok())
      return one.to_result().transform_error(error_about("topic", one.name));
  return {};
}

/// A topic that is being created is unknown at first.
error missing_is_transient(error problem) {
  if (problem == errc::not_found)
    problem.code = errc::busy;
  return problem;
}

/// Only a broker itself knows its static configs.
std::int32_t broker_for(const admin_client::resource& of) {
  auto broker = admin_client::any_broker;
  if (of.type == admin_client::resource_type::broker)
    std::from_chars(of.name.data(), of.name.data() + of.name.size(), broker);
  return broker;
}

admin_client::config_entry
to_config_entry(const wire::describe_configs_response::describe_configs_resource_result& from,
                const admin_client::resource& of) {
  using enum admin_client::config_source;
  auto own = of.type == admin_client::resource_type::topic ? topic : of.name.empty() ? cluster : broker;
  if (of.type == admin_client::resource_type::group)
    own = group;
  auto source = static_cast<admin_client::config_source>(from.config_source);
  auto below =
      std::ranges::find_if(from.synonyms, [own](auto& one) { return one.source != static_cast<std::int8_t>(own); });
  return {from.name,
          from.value,
          source != own && (source < unknown || source > built_in) ? unknown : source,
          below == from.synonyms.end() ? std::nullopt : below->value,
          from.read_only,
          from.documentation};
}

} // namespace

result<admin_client::topic_info> admin_client::topic_info::only(const std::vector<partition_id>& wanted) const {
  topic_info part{name, id, is_internal, {}};
  std::set<partition_id> seen;
  for (auto number : wanted) {
    auto found = std::ranges::find(partitions, number, &partition_info::partition);
    if (found == partitions.end())
      return fail(errc::not_found, "topic '" + name + "' has no partition " + std::to_string(number.value())
                                       + ": its partitions are 0 to " + std::to_string(std::ssize(partitions) - 1));
    if (seen.insert(number).second)
      part.partitions.push_back(*found);
  }
  return part;
}

result<admin_client::topic_info> admin_routing::topic_metadata(const std::string& name, bool auto_create) {
  wire::metadata_request request;
  request.topics.emplace().push_back({{}, name});
  request.allow_auto_topic_creation = auto_create;
  auto response = admin_.call_any<wire::metadata_response>(request);
  if (!response)
    return fail(std::move(response));
  for (const auto& topic : response->topics) {
    if (topic.error_code == wire::number(wire::error_code::unknown_topic_or_partition))
      return fail(errc::not_found,
                  "there is no topic '" + name + "': create it with `troupe topic create " + name + "`");
    if (topic.error_code == wire::number(wire::error_code::invalid_topic_exception))
      return fail(errc::invalid_topic,
                  "'" + name + "' is not a valid topic name: use letters, digits, '.', '_' and '-'");
  }
  return only_entry_error(response->topics)
      .transform_error(naming_permission(wire::api_key::metadata))
      .transform([&] { return to_topic_info(response->topics.front()); })
      .transform_error(error_about("topic", name));
}

result<std::vector<admin_client::topic_info>> admin_client::list_topics() {
  return call_any<wire::metadata_response>(wire::metadata_request{})
      .transform([](const wire::metadata_response& response) {
        std::vector<topic_info> topics;
        for (const auto& topic : response.topics)
          topics.push_back(to_topic_info(topic));
        std::ranges::sort(topics, {}, &topic_info::name);
        return topics;
      });
}

result<admin_client::topic_info> admin_client::describe_topic(const std::string& name) {
  return admin_routing{*this}.topic_metadata(name, false);
}

result<admin_client::topic_info> admin_client::await_topic(const std::string& name, bool auto_create) {
  result<topic_info> topic;
  auto led = retry([&]() -> result<void> {
    topic = admin_routing{*this}.topic_metadata(name, auto_create);
    if (!topic)
      return std::unexpected<error>{auto_create ? missing_is_transient(topic.error()) : topic.error()};
    if (topic->partitions.empty() || std::ranges::any_of(topic->partitions, [](auto& p) { return p.leader < 0; }))
      return fail(errc::busy, "topic '" + name + "' has partitions without a leader");
    return {};
  });
  return led.and_then([&] { return std::move(topic); });
}

result<void> admin_client::create_topic(const new_topic& topic) {
  auto is_visible = [&] {
    return await_topic(topic.name).transform_error(missing_is_transient).transform([](const topic_info&) {});
  };
  return create_topics({topic}).and_then(all_succeeded).and_then([&] { return retry(is_visible); });
}

result<admin_client::outcomes> admin_client::create_topics(const std::vector<new_topic>& topics, bool validate_only) {
  wire::create_topics_request request{{}, options_.wire_timeout_ms(), validate_only};
  for (const auto& topic : topics) {
    request.topics.push_back({topic.name, topic.partitions, topic.replication_factor, {}, {}});
    auto& entry = request.topics.back();
    for (const auto& replicas : topic.replicas)
      entry.assignments.push_back({static_cast<std::int32_t>(entry.assignments.size()), replicas});
    for (const auto& [name, value] : topic.configs)
      entry.configs.push_back({name, value});
  }
  return admin_routing{*this}.change<wire::create_topics_response>(request, [](auto& response, outcomes& all) {
    for (const auto& topic : response.topics)
      all.push_back(make_outcome(topic.name, topic.error_code, topic.error_message));
  });
}

result<void> admin_client::delete_topic(const std::string& name) {
  return delete_topics({name}).and_then(all_succeeded);
}

result<admin_client::outcomes> admin_client::delete_topics(const std::vector<std::string>& names) {
  wire::delete_topics_request request{{}, names, options_.wire_timeout_ms()};
  for (const auto& name : names)
    request.topics.push_back({name, {}});
  return admin_routing{*this}.change<wire::delete_topics_response>(request, [](auto& response, outcomes& all) {
    for (const auto& topic : response.responses)
      all.push_back(make_outcome(topic.name.value_or(""), topic.error_code, topic.error_message));
  });
}

result<admin_client::outcomes> admin_client::create_partitions(const std::map<std::string, std::int32_t>& totals,
                                                               bool validate_only) {
  wire::create_partitions_request request{{}, options_.wire_timeout_ms(), validate_only};
  for (const auto& [name, total] : totals)
    request.topics.push_back({name, total, std::nullopt});
  return admin_routing{*this}.change<wire::create_partitions_response>(request, [](auto& response, outcomes& all) {
    for (const auto& topic : response.results)
      all.push_back(make_outcome(topic.name, topic.error_code, topic.error_message));
  });
}

result<std::vector<admin_client::config_entry>> admin_client::describe_configs(const resource& of,
                                                                               bool with_documentation) {
  wire::describe_configs_request request{
      {{static_cast<std::int8_t>(of.type), of.name, std::nullopt}}, true, with_documentation};
  std::vector<config_entry> entries;
  auto take = [&](const wire::describe_configs_response& response) -> result<void> {
    for (const auto& described : response.results) {
      if (described.error_code == wire::number(wire::error_code::unknown_topic_or_partition))
        return fail(errc::not_found, "there is no such topic");
      if (described.error_code != 0)
        return retriable_result(described.error_code, described.error_message);
      for (const auto& config : described.configs)
        entries.push_back(to_config_entry(config, of));
    }
    std::ranges::sort(entries, {}, &config_entry::name);
    return only_entry_error(response.results);
  };
  return retry([&] { return call_broker<wire::describe_configs_response>(broker_for(of), request).and_then(take); })
      .transform([&] { return std::move(entries); })
      .transform_error(error_about(of.type == resource_type::topic   ? "topic"
                                   : of.type == resource_type::group ? "group"
                                                                     : "broker",
                                   of.name));
}

result<admin_client::outcome> admin_client::alter_configs(const resource& of, const config_changes& changes,
                                                          bool validate_only) {
  constexpr std::int8_t set = 0;
  constexpr std::int8_t remove = 1;
  wire::incremental_alter_configs_request request{{{static_cast<std::int8_t>(of.type), of.name, {}}}, validate_only};
  for (const auto& [name, value] : changes)
    request.resources.front().configs.push_back({name, value ? set : remove, value});
  outcome verdict;
  auto take = [&](const wire::incremental_alter_configs_response& response) -> result<void> {
    const auto& all = response.responses;
    if (all.size() != 1 || all.front().error_code == wire::number(wire::error_code::not_controller))
      return only_entry_error(all);
    verdict = make_outcome(of.name, all.front().error_code, all.front().error_message);
    return {};
  };
  auto send = [&] {
    return call_broker<wire::incremental_alter_configs_response>(broker_for(of), request).and_then(take);
  };
  return retry(send).transform([&] { return std::move(verdict); });
}

} // namespace troupe
