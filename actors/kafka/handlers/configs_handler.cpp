// DescribeConfigs, AlterConfigs, IncrementalAlterConfigs and ListConfigResources: the options of topics and of this
// broker (KIP-133, KIP-226, KIP-339, KIP-1142).
#include "actors/kafka/handlers/actor_disclosure.hpp"
#include "actors/kafka/handlers/cluster_facts.hpp"
#include "actors/kafka/handlers/config_numbers.hpp"
#include "actors/kafka/handlers/controller_operation.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/directories/directory_board.hpp"
#include "runtime/directories/directory_paths.hpp"
#include "runtime/metadata/actor_secrets.hpp"
#include "runtime/metadata/configs/client_metrics_config.hpp"
#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/declarations.hpp"
#include "runtime/metadata/deleted_names.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/describe_configs.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/list_config_resources.hpp"
#include "runtime/worker/placement/report.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

namespace troupe::kafka {

namespace {

using metadata::resource_kind;

constexpr std::int32_t alter_timeout_ms = 30'000;
constexpr std::int8_t broker_logger_resource = 8;
constexpr std::int8_t group_resource = 32;
constexpr std::array<std::int8_t, 6> resource_types{static_cast<std::int8_t>(resource_kind::topic),
                                                    static_cast<std::int8_t>(resource_kind::broker),
                                                    broker_logger_resource,
                                                    wire::client_metrics_resource,
                                                    group_resource,
                                                    static_cast<std::int8_t>(resource_kind::actor)};

using described = result<std::vector<metadata::effective_config>>;

described describe_topic(const operation_context& context, const std::string& name) {
  if (auto wrong = metadata::check_topic_name(name); wrong.code != errc::none)
    return std::unexpected<error>(std::move(wrong));
  auto& image = *context.view.image;
  auto* topic = image.find_topic(name);
  if (!topic)
    return fail(errc::unknown_topic_or_partition, name);
  auto& options = *context.environment.options;
  return options.defaults.describe(topic->configs, topic->partitions.front().replication_factor(),
                                   image.overrides_of(options.self), name);
}

// Only a broker itself knows what its own configuration says.
described describe_node(const operation_context& context, const std::string& name) {
  auto& image = *context.view.image;
  auto& options = *context.environment.options;
  if (name.empty())
    return metadata::describe_every_broker(image.broker_configs(metadata::every_broker));
  if (name != std::to_string(options.self.value()))
    return fail(errc::invalid_request, name.substr(0, limits::topic_name_max_bytes) + " is not this broker, which is "
                                           + std::to_string(options.self.value()));
  auto configs = metadata::describe_broker(options.defaults.node(), image.overrides_of(options.self));
  auto automatic = options.automatic_configs ? options.automatic_configs(image) : metadata::config_overrides{};
  // The synonyms keep what is configured, so that tools can compare it with a file.
  for (auto& config : configs)
    if (auto found = automatic.find(config.option->name);
        found != automatic.end() && config.source >= metadata::config_source::node)
      config.value = found->second;
  return configs;
}

described describe_resource(const operation_context& context, std::int8_t type, const std::string& name) {
  switch (static_cast<resource_kind>(type)) {
  case resource_kind::client_metrics:
    return metadata::describe_client_metrics(*context.view.image, name);
  case resource_kind::group:
    return metadata::describe_group_configs(*context.view.image, name, context.environment.options->defaults.node());
  case resource_kind::topic:
    return describe_topic(context, name);
  case resource_kind::broker:
    return describe_node(context, name);
  case resource_kind::actor: // its keys are not in a table: see describe_actor
    return {};
  case resource_kind::declaration: // see describe_declarations
    if (context.view.image->level() < metadata::metadata_level::recorded_owners)
      return fail(errc::invalid_request,
                  "owners require metadata.version 16: " + std::string{metadata::finalize_upgrade_hint});
    return {};
  }
  return fail(errc::invalid_request,
              "resource type " + std::to_string(type)
                  + " is not supported: use topic (2), broker (4), client metrics (16) or group (32)");
}

wire::describe_configs_response::describe_configs_resource_result told(const metadata::effective_config& config,
                                                                       const wire::describe_configs_request& request) {
  wire::describe_configs_response::describe_configs_resource_result shown;
  shown.name = config.option->name;
  // A number without a value, such as log.retention.minutes, is null: tools would fail to parse an empty string.
  auto is_set = [&](const std::string& value) {
    return !value.empty() || config.option->type != metadata::option_type::int32;
  };
  shown.value = is_set(config.value) ? std::optional{config.value} : std::nullopt;
  shown.read_only = config.read_only;
  shown.config_source = number_of(config.source);
  shown.config_type = number_of(config.option->type);
  if (request.include_synonyms)
    for (auto& synonym : config.synonyms)
      if (is_set(synonym.value))
        shown.synonyms.push_back({std::string{synonym.name}, synonym.value, number_of(synonym.source)});
  if (request.include_documentation)
    shown.documentation = std::string{config.option->documentation};
  return shown;
}

bool is_wanted(const std::optional<std::vector<std::string>>& keys, std::string_view name) {
  return !keys || keys->empty() || std::find(keys->begin(), keys->end(), name) != keys->end();
}

/// The actor resource with an empty name has the nodes' reports. A string's size is limited, so "NODE/0" has the types
/// and each further entry one instance or standby.
template <class Result>
void describe_workers(const operation_context& context, Result& into) {
  for (auto& report : disclosed_reports(context)) {
    std::size_t number = 0;
    auto add = [&](const worker::node_report& part) {
      auto& config = into.configs.emplace_back();
      config.name = std::to_string(report.node) + '/' + std::to_string(number++);
      config.value = encode_report(part);
      config.read_only = true;
    };
    add({.node = report.node,
         .name = report.name,
         .types = report.types,
         .keyed_types = report.keyed_types,
         .has_tasks = report.has_tasks,
         .own_types = report.own_types,
         .level = report.level,
         .traits = report.traits,
         .program_version = report.program_version});
    for (const auto& instance : report.instances)
      add({.node = report.node, .instances = {instance}});
    for (const auto& standby : report.standbys)
      add({.node = report.node, .standbys = {standby}});
  }
}

template <class Result>
void describe_deletions(const metadata::metadata_image& image, Result& into) {
  if (const auto found = image.deleted_names().find(into.resource_name); found != image.deleted_names().end())
    for (const auto& name : *found->second)
      into.configs.emplace_back().name = name;
}

/// One config for each owner of each entry. Its name is the entry, and its value the owner.
template <class Result>
void describe_declarations(const metadata::metadata_image& image, Result& into) {
  auto add = [&](const std::string& entry, const std::string& owner) {
    auto& config = into.configs.emplace_back();
    config.name = entry;
    config.value = owner;
  };
  image.declarations().for_each([&](const std::string& entry, const metadata::owner_set& owners) {
    for (const auto& owner : owners)
      add(entry, owner);
  });
  for (const auto& [name, link] : image.links())
    if (!link->is_promoted)
      for (const auto& acl : link->acls)
        add(metadata::declared_entry(acl), std::string{metadata::link_owner_prefix} + name);
}

/// An actor that does not exist has no configs.
template <class Result>
void describe_actor(const operation_context& context, const std::optional<std::vector<std::string>>& keys,
                    Result& into) {
  if (into.resource_name.empty() && context.environment.workers)
    return describe_workers(context, into);
  const auto* actor = context.view.image->actors().find(into.resource_name);
  if (actor == nullptr)
    return;
  const auto names_keys = keys && !keys->empty();
  auto is_listed = [](const auto& key) {
    return key != metadata::actor_incarnation_key && key != metadata::actor_input_ends_key
           && !metadata::is_version_stamp(key);
  };
  for (auto& [key, value] : *actor)
    if (is_wanted(keys, key) && (names_keys || is_listed(key))) {
      auto& config = into.configs.emplace_back();
      config.name = key;
      config.value = metadata::masked_value(key, value);
      config.is_sensitive = config.value != value;
      if (config.is_sensitive && keys && may_unmask(context, *keys, key, value))
        config.value = value;
    }
}

/// The controller's command, from either of the two requests.
template <class Request>
metadata::alter_configs command_of(Request& request) {
  metadata::alter_configs what;
  what.validate_only = request.validate_only;
  for (auto& resource : request.resources) {
    auto& wanted = what.resources.emplace_back();
    wanted.kind = static_cast<resource_kind>(resource.resource_type);
    wanted.name = std::move(resource.resource_name);
    for (auto& config : resource.configs) {
      auto& change = wanted.changes.emplace_back();
      change.key = std::move(config.name);
      change.value = std::move(config.value);
      if constexpr (requires { config.config_operation; })
        change.operation = static_cast<metadata::config_operation>(config.config_operation);
    }
    wanted.replace = std::is_same_v<Request, wire::alter_configs_request>;
  }
  return what;
}

/// Only a broker itself knows its data directories. The controller checks the rest.
error check_cordons(const session_options& options, const metadata::altered_resource& wanted) {
  using metadata::config_operation;
  auto change = std::ranges::find(wanted.changes, metadata::cordoned_directories_key, &metadata::config_change::key);
  if (wanted.kind != resource_kind::broker || wanted.name.empty() || change == wanted.changes.end()
      || (change->operation != config_operation::set && change->operation != config_operation::append))
    return {};
  auto list = change->value.value_or("");
  if (list.empty() || list == "*")
    return {};
  if (wanted.name != std::to_string(options.self.value()))
    return {errc::invalid_request,
            "only the broker itself can add directories to " + change->key + ": send it the request"};
  std::vector<std::string> paths{options.data_directory};
  if (options.directories)
    for (auto all = options.directories->summaries(); const auto& one : std::span{all}.subspan(1))
      paths.push_back(one.path);
  auto problem = directories::cordon_problem(list, paths);
  return problem ? error{errc::invalid_request, *problem} : error{};
}

/// A tool that writes back what it has read would replace a secret by its mask.
error check_masks(const metadata::altered_resource& wanted) {
  for (const auto& change : wanted.changes)
    if (wanted.kind == resource_kind::actor && change.value && metadata::is_masked(change.key, *change.value))
      return {errc::invalid_config, change.key.substr(0, limits::topic_name_max_bytes)
                                        + " contains \"(hidden)\", as a listing shows it: write the real value"};
  return {};
}

error check_alteration(const session_options& options, const metadata::altered_resource& wanted) {
  auto problem = check_masks(wanted);
  return problem != errc::none ? problem : check_cordons(options, wanted);
}

/// The history of an actor names the principal that this broker has authenticated, whatever the request says.
void add_version_stamp(const operation_context& context, metadata::altered_resource& wanted) {
  constexpr std::size_t principal_max_bytes = 1'000;
  if (wanted.kind != resource_kind::actor || wanted.changes.empty()
      || context.view.image->level() < metadata::metadata_level::actor_history)
    return;
  auto set = [&wanted](std::string_view key, std::string value) {
    std::erase_if(wanted.changes, [key](const auto& one) { return one.key == key; });
    wanted.changes.push_back({std::string{key}, metadata::config_operation::set, std::move(value)});
  };
  set(metadata::actor_version_time_key, std::to_string(context.environment.clock->wall().value()));
  set(metadata::actor_version_principal_key, context.environment.principal.name.substr(0, principal_max_bytes));
}

template <class Request, class Response>
class alter_operation final : public controller_operation<Response> {
public:
  void start(const operation_context& context, Request& request) {
    for (auto& resource : request.resources)
      names_.emplace_back(resource.resource_type, resource.resource_name);
    auto what = command_of(request);
    for (auto& resource : what.resources)
      if (refusals_.emplace_back(check_alteration(*context.environment.options, resource)) != errc::none)
        resource = {resource.kind, resource.name, {}}; // keeps its place in the reply
      else
        add_version_stamp(context, resource);
    this->ask(context, std::move(what), alter_timeout_ms);
  }

private:
  void fill(const operation_context&, controller_reply& reply) override {
    auto* done = std::get_if<metadata::alter_configs_reply>(&reply.what);
    if (reply.code != errc::none || !done) {
      refuse_all(reply.code);
      return;
    }
    for (std::size_t i = 0; i < std::min(refusals_.size(), done->resources.size()); ++i)
      if (refusals_[i] != errc::none)
        done->resources[i].what = refusals_[i];
    for (auto& item : done->resources)
      add(static_cast<std::int8_t>(item.kind), item.name, item.what);
  }

  void refuse_all(errc why) override {
    for (auto& [type, name] : names_)
      add(type, name, {why, {}});
  }

  void add(std::int8_t type, const std::string& name, const error& what) {
    auto& answer = this->response_.responses.emplace_back();
    answer.resource_type = type;
    answer.resource_name = name;
    answer.error_code = controller_error_number(what.code);
    answer.error_message = message_of(what);
  }

  std::vector<std::pair<std::int8_t, std::string>> names_;
  std::vector<error> refusals_; ///< by resource
};

} // namespace

result<operation_ptr> handle_describe_configs(const operation_context& context, const wire::request_header& header,
                                              const bytes& body) {
  auto request = wire::decode<wire::describe_configs_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  wire::describe_configs_response response;
  // Once each, however often the client names it: an answer is much longer than a name.
  std::set<std::pair<std::int8_t, std::string_view>> told_already;
  for (auto& resource : request->resources) {
    if (!told_already.emplace(resource.resource_type, resource.resource_name).second)
      continue;
    auto& answer = response.results.emplace_back();
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
    if (resource.resource_type == metadata::deletions_resource) {
      describe_deletions(*context.view.image, answer);
      continue;
    }
    auto configs = describe_resource(context, resource.resource_type, resource.resource_name);
    if (!configs) {
      answer.error_code = wire::number(wire::to_error_code(configs.error().code));
      answer.error_message = configs.error().message();
      continue;
    }
    if (resource.resource_type == static_cast<std::int8_t>(resource_kind::actor))
      describe_actor(context, resource.configuration_keys, answer);
    if (resource.resource_type == static_cast<std::int8_t>(resource_kind::declaration))
      describe_declarations(*context.view.image, answer);
    for (auto& config : *configs)
      if (is_wanted(resource.configuration_keys, config.option->name))
        answer.configs.push_back(told(config, *request));
  }
  return answer(std::move(response));
}

result<operation_ptr> handle_alter_configs(const operation_context& context, const wire::request_header& header,
                                           const bytes& body) {
  using request = wire::alter_configs_request;
  return begin<alter_operation<request, wire::alter_configs_response>, request>(context, header, body);
}

result<operation_ptr> handle_incremental_alter_configs(const operation_context& context,
                                                       const wire::request_header& header, const bytes& body) {
  using request = wire::incremental_alter_configs_request;
  return begin<alter_operation<request, wire::incremental_alter_configs_response>, request>(context, header, body);
}

// Version 0 asks for client metrics only.
result<operation_ptr> handle_list_config_resources(const operation_context& context, const wire::request_header& header,
                                                   const bytes& body) {
  auto request = wire::decode<wire::list_config_resources_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  wire::list_config_resources_response response;
  auto& types = request->resource_types;
  auto known = [](std::int8_t type) {
    return std::find(resource_types.begin(), resource_types.end(), type) != resource_types.end();
  };
  if (!std::all_of(types.begin(), types.end(), known)) {
    response.error_code = wire::number(wire::error_code::unsupported_version);
    return answer(std::move(response));
  }
  auto wanted = [&](resource_kind kind) {
    return header.version > 0
           && (types.empty() || std::find(types.begin(), types.end(), static_cast<std::int8_t>(kind)) != types.end());
  };
  auto add = [&](resource_kind kind, std::string name) {
    response.config_resources.push_back({std::move(name), static_cast<std::int8_t>(kind)});
  };
  if (header.version == 0 || wanted(resource_kind::client_metrics))
    context.view.image->client_metrics().for_each(
        [&](const std::string& name, auto&) { add(resource_kind::client_metrics, name); });
  if (wanted(resource_kind::group))
    context.view.image->group_configs().for_each([&](const std::string& id, auto&) { add(resource_kind::group, id); });
  if (wanted(resource_kind::topic))
    context.view.image->for_each_topic([&](const metadata::topic& topic) { add(resource_kind::topic, topic.name); });
  if (!types.empty() && wanted(resource_kind::actor)) // only on request: Kafka's clients do not know the type
    for (auto& [name, configs] : context.view.image->actors())
      add(resource_kind::actor, name);
  if (wanted(resource_kind::broker))
    for_each_live_broker(context, [&](const metadata::broker& broker, const metadata::endpoint&) {
      add(resource_kind::broker, std::to_string(broker.node.value()));
    });
  return answer(std::move(response));
}

} // namespace troupe::kafka
