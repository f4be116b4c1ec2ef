#include "actors/admin_client/actor_admin.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/admin_client/routing.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/describe_configs.hpp"
#include "runtime/wire/list_config_resources.hpp"

#include <troupe/blocking.hpp>

#include <set>

namespace troupe::admin_requests {

namespace {

constexpr std::chrono::seconds report_delay_max{1};

constexpr auto actor_resource = static_cast<std::int8_t>(metadata::resource_kind::actor);

/// Leaves out those that do not exist.
result<std::map<std::string, metadata::actor_configs>>
describe_actor_resources(admin_client& admin, const std::vector<std::string>& names,
                         const std::optional<std::vector<std::string>>& keys = {}) {
  wire::describe_configs_request request;
  for (auto& name : names)
    request.resources.push_back({actor_resource, name, keys});
  auto response = admin.call_any<wire::describe_configs_response>(request);
  if (!response)
    return fail(std::move(response));
  std::map<std::string, metadata::actor_configs> all;
  for (auto& one : response->results) {
    if (auto ok = kafka_result(one.error_code, one.error_message); !ok && ok.error() != errc::invalid_request)
      return fail(std::move(ok));
    for (auto& entry : one.configs)
      all[one.resource_name][entry.name] = entry.value.value_or("");
  }
  return all;
}

result<void> delete_group_once_empty(admin_client& admin, const std::string& name) {
  const poll_timer timer{admin};
  auto deleted = admin.delete_group(name);
  while (!deleted && deleted.error() == errc::group_not_empty && timer.pause(admin.options().retry_backoff_ms))
    deleted = admin.delete_group(name);
  if (!deleted && deleted.error() != errc::not_found && deleted.error() != errc::group_not_found)
    return deleted;
  return {};
}

/// Nothing if a node reports on the actor as a whole, because it then says why instances are missing.
std::optional<std::int32_t> first_unreported(const metadata::actor_definition& actor,
                                             std::map<std::string, std::int32_t>& partitions,
                                             const std::vector<worker::node_report>& workers) {
  std::int64_t count = actor.is_queue() ? actor.instances : 1;
  if (!actor.is_queue() && actor.placement != metadata::actor_placement::singleton)
    for (const auto& input : actor.inputs)
      count = std::max<std::int64_t>(count, partitions[input]);
  std::set<std::int32_t> reported;
  for (const auto& host : workers)
    for (const auto& status : host.instances)
      if (status.actor == actor.name)
        reported.insert(status.instance);
  for (std::int32_t number = 0; number < count && !actor.paused && !reported.contains(worker::no_instance); ++number)
    if (!reported.contains(number))
      return number;
  return std::nullopt;
}

bool is_stable(admin_client& admin, const metadata::actor_definition& actor) {
  const auto group = admin.describe_group(actor.is_queue() ? worker::instances_group(actor.name) : actor.name);
  return group && group->state == "Stable";
}

} // namespace

result<actors_by_name> list_actors(admin_client& admin) {
  auto listed =
      admin.call_any<wire::list_config_resources_response>(wire::list_config_resources_request{{actor_resource}});
  if (auto ok = listed.and_then([](auto& response) { return kafka_result(response.error_code); }); !ok)
    return ok.error() == errc::unsupported_version
               ? result<actors_by_name>{}
               : fail(ok.transform_error(naming_permission(wire::api_key::list_config_resources)));
  std::vector<std::string> names;
  for (auto& resource : listed->config_resources)
    names.push_back(resource.resource_name);
  auto described = describe_actor_resources(admin, names);
  if (!described)
    return fail(std::move(described));
  actors_by_name actors;
  for (auto& [name, configs] : *described) {
    auto actor = metadata::parse_actor(name, configs);
    if (!actor)
      return fail(actor.error().code, "cannot read actor '" + name + "': " + actor.error().detail);
    actors.emplace(name, std::move(*actor));
  }
  return actors;
}

result<std::vector<worker::node_report>> list_workers(admin_client& admin) {
  auto described = describe_actor_resources(admin, {""});
  if (!described)
    return fail(std::move(described));
  std::vector<worker::node_report> reports;
  for (auto& [key, text] : (*described)[""]) {
    auto part = worker::decode_report(text);
    if (!part)
      return fail(std::move(part));
    if (reports.empty() || reports.back().node != part->node) {
      reports.push_back(std::move(*part));
    } else {
      std::ranges::move(part->instances, std::back_inserter(reports.back().instances));
      std::ranges::move(part->standbys, std::back_inserter(reports.back().standbys));
    }
  }
  return reports;
}

result<metadata::actor_definition> find_actor(admin_client& admin, const std::string& name) {
  auto actors = list_actors(admin);
  if (!actors)
    return fail(std::move(actors));
  if (!actors->contains(name))
    return fail(errc::not_found, "there is no actor '" + name + "'; `troupe actor list` shows all");
  return actors->at(name);
}

result<metadata::actor_configs> find_actor_configs(admin_client& admin, const std::string& name,
                                                   const std::vector<std::string>& keys) {
  return describe_actor_resources(admin, {name}, keys).transform([&](auto&& described) { return described[name]; });
}

result<std::int64_t> find_incarnation(admin_client& admin, const std::string& name) {
  const std::string key{metadata::actor_incarnation_key};
  return find_actor_configs(admin, name, {key}).transform([&](auto&& configs) {
    return strings::to_number<std::int64_t>(configs[key]).value_or(0);
  });
}

result<metadata::actor_configs> find_version_stamp(admin_client& admin, const std::string& name) {
  const std::vector keys{std::string{metadata::actor_version_key}, std::string{metadata::actor_version_time_key},
                         std::string{metadata::actor_version_principal_key}};
  return find_actor_configs(admin, name, keys);
}

result<std::map<std::int32_t, std::int64_t>> queue_lag(admin_client& admin, const metadata::actor_definition& actor) {
  auto all = admin.share_offsets(actor.name);
  if (!all)
    return fail(std::move(all));
  if (!std::ranges::all_of(actor.inputs, [&](const std::string& topic) { return all->contains(topic); }))
    return fail(errc::busy, "no worker has started yet");
  std::map<std::int32_t, std::int64_t> lags;
  for (const auto& topic : actor.inputs)
    for (const auto& [partition, at] : all->at(topic)) {
      if (at.lag < 0)
        return fail(errc::busy, "it is not known for " + topic + "-" + std::to_string(partition.value()));
      lags[worker::no_instance] += at.lag;
    }
  return lags;
}

std::vector<std::string> unassigned_instances(admin_client& admin, const actors_by_name& actors,
                                              const std::vector<worker::node_report>& workers) {
  std::map<std::string, std::int32_t> partitions;
  for (const auto& topic : admin.list_topics().value_or(std::vector<admin_client::topic_info>{}))
    partitions[topic.name] = static_cast<std::int32_t>(topic.partitions.size());
  auto find = [&](const std::vector<worker::node_report>& reports) {
    std::set<std::pair<std::string, std::int32_t>> missing;
    for (const auto& [name, actor] : actors)
      if (const auto number = first_unreported(actor, partitions, reports); number && is_stable(admin, actor))
        missing.emplace(name, *number);
    return missing;
  };
  const auto before = find(workers);
  if (before.empty())
    return {};
  client::sleep_for(admin.access(), report_delay_max);
  std::vector<std::string> problems;
  for (const auto& one : find(list_workers(admin).value_or(workers)))
    if (before.contains(one))
      problems.push_back("actor " + one.first + ": instance " + std::to_string(one.second)
                         + " runs on no node; `troupe actor restart " + one.first + "` places it again");
  return problems;
}

result<metadata::actor_pause> read_pause(admin_client& admin, const metadata::actor_definition& actor) {
  if (!actor.paused)
    return metadata::actor_pause{};
  const std::string key{metadata::actor_paused_key};
  return describe_actor_resources(admin, {actor.name}, std::vector{key}).transform([&](auto&& described) {
    const auto& value = described[actor.name][key];
    // If it was resumed since `actor` was read, there is no pause of a user to keep.
    return value.empty() ? metadata::actor_pause{.is_by_command = true} : metadata::parse_pause(value);
  });
}

result<void> store_pause(admin_client& admin, const metadata::actor_definition& actor,
                         const metadata::actor_pause& pause, bool validate_only) {
  admin_client::config_changes changes{{std::string{metadata::actor_paused_key}, to_config_value(pause)}};
  if (actor.retiring)
    changes.emplace_back(metadata::actor_retiring_key, "false");
  auto paused = alter_actor(admin, actor.name, changes, validate_only);
  if (!paused && paused.error() == errc::invalid_config) // the controller of an older release records no reason
    return control_actor(admin, actor.name, actor_control::pause, validate_only);
  return paused;
}

result<void> control_actor(admin_client& admin, const std::string& name, actor_control control, bool validate_only) {
  return find_actor(admin, name).and_then([&](const metadata::actor_definition& actor) {
    admin_client::config_changes changes;
    if (control == actor_control::restart)
      changes.emplace_back(metadata::actor_restart_epoch_key, std::to_string(actor.restart_epoch % INT64_MAX + 1));
    else
      changes.emplace_back(metadata::actor_paused_key, control == actor_control::pause ? "true" : "false");
    if (actor.retiring)
      changes.emplace_back(metadata::actor_retiring_key, "false");
    return alter_actor(admin, actor.name, changes, validate_only);
  });
}

result<void> alter_actor(admin_client& admin, const std::string& name, const admin_client::config_changes& changes,
                         bool validate_only) {
  return admin.alter_configs({admin_client::resource_type{actor_resource}, name}, changes, validate_only)
      .and_then([](auto&& verdict) { return verdict.to_result(); });
}

result<void> delete_actor_groups(admin_client& admin, const std::string& name) {
  auto actor = find_actor(admin, name);
  if (!actor)
    return fail(std::move(actor));
  // A paused actor leaves its group.
  if (auto paused = actor->paused ? result<void>{}
                                  : alter_actor(admin, name, {{std::string{metadata::actor_paused_key}, "true"}});
      !paused)
    return paused;
  if (actor->is_queue())
    if (auto deleted = delete_group_once_empty(admin, worker::instances_group(name)); !deleted)
      return deleted;
  return delete_group_once_empty(admin, name);
}

result<void> delete_actor(admin_client& admin, const std::string& name) {
  return delete_actor_groups(admin, name).and_then([&] { return delete_actor_definition(admin, name); });
}

result<void> delete_actor_definition(admin_client& admin, const std::string& name) {
  auto response =
      admin.call_any<wire::alter_configs_response>(wire::alter_configs_request{{{actor_resource, name, {}}}, false});
  if (!response)
    return fail(std::move(response));
  if (response->responses.size() != 1)
    return fail(errc::malformed, "the AlterConfigs response does not include the actor");
  return kafka_result(response->responses[0].error_code, response->responses[0].error_message);
}

} // namespace troupe::admin_requests
