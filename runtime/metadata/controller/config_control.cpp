#include "runtime/metadata/controller/config_control.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/actor_definition.hpp"
#include "runtime/metadata/command_pause.hpp"
#include "runtime/metadata/configs/client_metrics_config.hpp"
#include "runtime/metadata/configs/config_value.hpp"
#include "runtime/metadata/configs/dead_letter_config.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/configs/schemas_topic.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/controller/balancer.hpp"
#include "runtime/metadata/controller/declaration_control.hpp"
#include "runtime/metadata/controller/output_retention.hpp"
#include "runtime/metadata/copied_records.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/table_retention.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_owner.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace troupe::metadata {

namespace {

constexpr std::size_t quoted_name_max_bytes = 249;

/// The options that a topic or broker has, and what holds for it now.
struct option_owner {
  config_overrides current;
  std::vector<effective_config> effective;
  const config_option* (*find)(std::string_view name);
  error (*unknown)(std::string_view name, bool with_hint, std::string_view value);
  bool with_hint; // unknown names are answered with the one that was probably meant
};

const config_option* broker_option_of(std::string_view name) {
  auto* found = find_broker_option(name);
  return found ? &found->is : nullptr;
}

std::string effective_value(const option_owner& owner, const config_option& option) {
  for (auto& config : owner.effective)
    if (config.option->name == option.name && option.name != cordoned_directories_key) // that is the controller's own
      return config.value;
  return std::string{option.default_value};
}

/// The list with `parts` added that it lacks, or with those taken out.
std::string changed_list(const std::string& list, std::string_view parts, bool append) {
  auto kept = split_list(list);
  for (auto part : split_list(parts)) {
    auto found = std::find(kept.begin(), kept.end(), part);
    if (append && found == kept.end())
      kept.push_back(part);
    else if (!append && found != kept.end())
      kept.erase(found);
  }
  std::string text;
  for (auto part : kept)
    text.append(text.empty() ? "" : ",").append(part);
  return text;
}

error apply_change(const option_owner& owner, const config_change& change, config_overrides& to) {
  auto* option = owner.find(change.key);
  if (!option && !(change.operation == config_operation::remove && to.contains(change.key)))
    return owner.unknown(change.key, owner.with_hint, change.value.value_or(""));
  if (change.operation == config_operation::remove) {
    to.erase(change.key);
    return {};
  }
  if (!change.value)
    return {errc::invalid_request, change.key + " has no value"};
  if (change.operation == config_operation::set) {
    to.insert_or_assign(change.key, *change.value);
    return {};
  }
  auto append = change.operation == config_operation::append;
  if (!append && change.operation != config_operation::subtract)
    return {errc::invalid_request, "unknown config operation " + std::to_string(static_cast<int>(change.operation))
                                       + ": use 0 (SET), 1 (DELETE), 2 (APPEND) or 3 (SUBTRACT)"};
  if (option->type != option_type::list)
    return {errc::invalid_config,
            change.key + " is not a list, so nothing can be " + (append ? "appended to" : "subtracted from") + " it"};
  auto own = to.find(change.key);
  auto before = own == to.end() ? effective_value(owner, *option) : own->second;
  to.insert_or_assign(change.key, changed_list(before, *change.value, append));
  return {};
}

/// What the changes make of the owner's overrides.
result<config_overrides> changed(const option_owner& owner, const altered_resource& wanted) {
  auto made = wanted.replace ? config_overrides{} : owner.current;
  std::set<std::string_view> named;
  for (auto& change : wanted.changes) {
    if (!named.insert(change.key).second)
      return fail(errc::invalid_request,
                  "the request names the option " + change.key.substr(0, quoted_name_max_bytes) + " more than once");
    if (auto wrong = apply_change(owner, change, made); wrong.code != errc::none)
      return std::unexpected<error>(std::move(wrong));
  }
  return made;
}

/// f(key, value) for each difference; without a value: it is taken back.
template <class F>
void for_each_difference(const config_overrides& before, const config_overrides& after, F&& f) {
  for (auto& [key, value] : before)
    if (!after.contains(key))
      f(key, std::optional<std::string>{});
  for (auto& [key, value] : after)
    if (auto known = before.find(key); known == before.end() || known->second != value)
      f(key, std::optional{value});
}

/// Offers the same setting in milliseconds where that is dynamic, as log.retention.ms is for log.retention.hours.
error not_dynamic(const std::string& key, std::string_view value) {
  auto text = key + " is not dynamic: it is read from the node's configuration when it starts";
  if (auto* in_ms = find_broker_option(key.substr(0, key.rfind('.')) + ".ms"); in_ms && in_ms->dynamic)
    text += hint_suffix(suggest_option(key, value, {in_ms->is.name}));
  return {errc::invalid_request, std::move(text)};
}

error check_broker_change(node_id node, const std::string& key, const std::optional<std::string>& value) {
  auto* option = find_broker_option(key);
  if (!value)
    return {};
  // The controller goes by it, too, when it says who may lead (KIP-966): it must be the same everywhere.
  if (node != every_broker && key == "min.insync.replicas")
    return {errc::invalid_config, key + " cannot be set for one broker: set it for all of them, or for topics"};
  if (node != every_broker && balancer_options::has(key))
    return {errc::invalid_config, key + " cannot be set for one broker: set it for all of them"};
  if (key == cordoned_directories_key) {
    if (node == every_broker)
      return {errc::invalid_request, key + " cannot be set for all brokers: name one"};
    if (auto paths = split_list(*value); paths.size() > 1 && std::ranges::count(paths, std::string_view{"*"}) > 0)
      return {errc::invalid_request, key + " cannot have other entries besides *"};
  }
  if (!option->dynamic)
    return not_dynamic(key, *value);
  if (auto valid = validate_value(option->is, *value); !valid)
    return std::move(valid).error();
  return {};
}

/// No client could connect to undo it.
bool refuses_every_address(const config_overrides& configs) {
  auto limit = configs.find("max.connections.per.ip");
  auto exceptions = configs.find("max.connections.per.ip.overrides");
  return limit != configs.end() && to_int64(limit->second) == 0
         && (exceptions == configs.end() || strings::trim(exceptions->second).empty());
}

result<node_id> broker_of(const metadata_image& image, const std::string& name) {
  if (name.empty())
    return every_broker;
  auto number = to_int64(name);
  if (!number || *number < 0 || *number > INT32_MAX)
    return fail(errc::invalid_request, name.substr(0, quoted_name_max_bytes)
                                           + " is not a valid broker: use a node id, or an empty name for all brokers");
  node_id node{static_cast<std::int32_t>(*number)};
  if (!image.find_broker(node))
    return fail(errc::unknown_broker, std::to_string(node.value()));
  return node;
}

/// A cluster link would undo the change at once.
error check_managed_configs(const metadata_image& image, const altered_resource& wanted) {
  const auto* known = image.find_topic(wanted.name);
  if (!known || !known->is_mirror())
    return {};
  for (const auto& key : known->mirror->managed_configs) {
    auto change = std::ranges::find(wanted.changes, key, &config_change::key);
    auto value = known->configs.find(key);
    auto is_kept = change == wanted.changes.end()
                       ? !wanted.replace
                       : change->operation == config_operation::set && value != known->configs.end()
                             && change->value == value->second;
    if (!is_kept)
      return {errc::policy_violation,
              key + " follows the source: " + read_only_error(known->name, known->mirror->link).detail};
  }
  return {};
}

/// A client's change of a topic, corrected so that the topic keeps its owner.
result<altered_resource> keeping_owner(const metadata_image& image, altered_resource wanted) {
  const auto* known = image.find_topic(wanted.name);
  if (known == nullptr)
    return wanted;
  const std::string key{owner_key};
  // Tools that write back what they have described send the empty default.
  std::erase_if(wanted.changes, [&](const config_change& one) {
    return one.key == key && one.operation == config_operation::set && one.value.value_or("").empty();
  });
  if (!known->configs.contains(key))
    return wanted;
  const auto& owner = known->configs.at(key);
  const auto change = std::ranges::find(wanted.changes, key, &config_change::key);
  if (change == wanted.changes.end())
    wanted.changes.push_back({key, config_operation::set, owner});
  else if (change->operation == config_operation::remove)
    return fail(errc::invalid_config, key + " cannot be removed: topic " + wanted.name + " belongs to " + owner
                                          + " until the topic is deleted");
  return wanted;
}

/// An actor gets one with its first dead-letter topic, and keeps it. A rename or a restore brings the former one along.
std::int64_t incarnation_after(draft& decision, const config_overrides& before, const actor_definition& wanted) {
  constexpr std::uint64_t incarnations = 1'000'000'000'000; // short, because every commit carries it
  if (const auto stored = before.find(actor_incarnation_key); stored != before.end())
    return to_int64(stored->second).value_or(0);
  const auto has_older_letters = before.contains("dead.letter.topic");
  if (decision.image()->level() < metadata_level::recorded_owners || has_older_letters || wanted.is_queue())
    return 0;
  if (wanted.incarnation != 0 || !wanted.may_have_letters())
    return wanted.incarnation;
  return static_cast<std::int64_t>(1 + decision.random().below(incarnations));
}

config_overrides without_actor_state(config_overrides configs) {
  std::erase_if(configs, [](const auto& one) { return is_actor_state(one.first); });
  return configs;
}

/// The configs to store. Each change of the definition is a new version, with the time and the principal that the
/// broker has added to the request. A restore brings the number of a new actor along.
config_overrides with_version(const config_overrides& before, actor_definition wanted, metadata_level level) {
  auto after = to_configs(wanted);
  if (level < metadata_level::actor_history || without_actor_state(after) == without_actor_state(before)) {
    std::erase_if(after, [](const auto& one) { return is_version_stamp(one.first); });
    for (const auto& [key, value] : before)
      if (is_version_stamp(key))
        after[key] = value;
    return after;
  }
  if (before.empty()) {
    wanted.version = std::max<std::int64_t>(wanted.version, 1);
  } else {
    const auto stored = before.find(actor_version_key);
    wanted.version = (stored == before.end() ? 0 : to_int64(stored->second).value_or(0)) % INT64_MAX + 1;
  }
  return to_configs(wanted);
}

} // namespace

error config_control::alter_topic(const altered_resource& wanted) {
  if (auto wrong = check_topic_name(wanted.name); wrong.code != errc::none)
    return wrong;
  auto* known = image().find_topic(wanted.name);
  if (!known)
    return {errc::unknown_topic_or_partition, wanted.name};
  auto factor = known->partitions.front().replication_factor();
  option_owner owner{known->configs,
                     config().defaults.describe(known->configs, factor, image().overrides_of(config().self)),
                     find_topic_option, unknown_topic_option, into().gives_hints()};
  for (const auto& change : wanted.changes)
    if (is_copy_record_key(change.key) && change.operation == config_operation::remove
        && known->configs.contains(change.key))
      return {errc::invalid_config, change.key + " cannot be removed: it stays until the topic is deleted"};
  auto after = changed(owner, wanted).and_then([known](config_overrides made) {
    return keeping_failed_jobs_configs(known->configs, std::move(made));
  });
  if (!after)
    return std::move(after).error();
  after = with_output_retention(image(), wanted.name, std::move(*after));
  if (value_or_empty(*after, owner_key) != value_or_empty(known->configs, owner_key))
    after = with_originals(image(), std::move(*after));
  if (auto valid = validate_topic_options(*after, into().gives_hints()); !valid)
    return std::move(valid).error();
  if (const auto named = after->find(owner_key); named != after->end() && !is_owner_of(named->second, wanted.name))
    return {errc::invalid_config, named->first + " = " + named->second.substr(0, quoted_name_max_bytes)
                                      + ": must be ACTOR/ROLE of a topic that is named ACTOR-ROLE, where ROLE is "
                                        "changelog, repartition or replay"};
  // 0.3.0 accepted it on _schemas, where it has no effect now.
  if (auto allowed = check_write_caching(wanted.name, *after);
      !allowed && check_write_caching(wanted.name, known->configs))
    return std::move(allowed).error();
  if (config().defaults.is_registry_topic(wanted.name))
    if (auto problem = schemas_topic_problem(1, *after); !problem.empty())
      return {errc::policy_violation, std::move(problem)};
  if (auto storable = check_config_level(*after, image().level()); !storable)
    return std::move(storable).error();
  if (auto allowed =
          check_tiering(wanted.name, known->configs, *after, config().defaults, image().overrides_of(config().self));
      !allowed)
    return std::move(allowed).error();
  std::vector<record> records;
  for_each_difference(known->configs, *after, [&](auto& key, auto value) {
    records.push_back(topic_config_record{known->id, key, std::move(value)});
  });
  add(std::move(records));
  return {};
}

error config_control::alter_group(const altered_resource& wanted) {
  auto effective = describe_group_configs(image(), wanted.name, config().defaults.node());
  if (!effective)
    return std::move(effective).error();
  option_owner owner{group_overrides(image(), wanted.name), std::move(*effective), find_group_option,
                     unknown_group_option, into().gives_hints()};
  auto after = changed(owner, wanted);
  if (!after)
    return std::move(after).error();
  if (after->contains(dead_letter_copy_config) && !has_kafka_dead_letters(image().features()))
    return {errc::invalid_config,
            std::string{dead_letter_copy_config} + " requires share.version 2: " + std::string{finalize_upgrade_hint}};
  for (const auto key : {share_defaults_config, share_discard_config})
    if (after->contains(key) && image().level() < metadata_level::failed_jobs_topics)
      return {errc::invalid_config,
              std::string{key} + " requires metadata.version 16: " + std::string{finalize_upgrade_hint}};
  if (auto valid = validate_group_configs(*after, config().defaults.node()); !valid)
    return std::move(valid).error();
  for_each_difference(owner.current, *after, [&](auto& key, auto value) {
    add({group_config_record{wanted.name, key, std::move(value)}});
  });
  return {};
}

error config_control::alter_client_metrics(const altered_resource& wanted) {
  auto effective = describe_client_metrics(image(), wanted.name);
  if (!effective)
    return std::move(effective).error();
  const auto* known = image().client_metrics().find(wanted.name);
  const option_owner owner{known ? *known : config_overrides{}, std::move(*effective), find_client_metrics_option,
                           unknown_client_metrics_option, false};
  auto after = changed(owner, wanted);
  if (auto valid = after.and_then(validate_client_metrics); !valid)
    return std::move(valid).error();
  if (*after == owner.current)
    return {};
  if (!known && image().client_metrics().size() >= client_metrics_subscriptions_max)
    return {errc::policy_violation, "a cluster can have at most " + std::to_string(client_metrics_subscriptions_max)
                                        + " client metrics subscriptions"};
  add({client_metrics_record{wanted.name, {after->begin(), after->end()}}});
  return {};
}

error config_control::alter_broker(const altered_resource& wanted) {
  auto node = broker_of(image(), wanted.name);
  if (!node)
    return std::move(node).error();
  // The node knows why some of Kafka's configs are not in the table.
  auto unknown = std::ranges::find_if(wanted.changes, [](auto& one) {
    return one.value && one.operation != config_operation::remove && !find_broker_option(one.key);
  });
  if (unknown != wanted.changes.end() && config().check_broker_config && into().gives_hints())
    if (auto why = config().check_broker_config(unknown->key.substr(0, quoted_name_max_bytes), *unknown->value);
        why != errc::none)
      return why;
  option_owner owner{image().broker_configs(*node),
                     describe_broker(config().defaults.node(), image().overrides_of(*node)), broker_option_of,
                     unknown_broker_option, into().gives_hints()};
  auto after = changed(owner, wanted);
  if (!after)
    return std::move(after).error();
  error wrong;
  std::vector<record> records;
  for_each_difference(owner.current, *after, [&](auto& key, auto value) {
    if (wrong.code == errc::none)
      wrong = check_broker_change(*node, key, value);
    if (wrong.code == errc::none && value && config().check_broker_config)
      wrong = config().check_broker_config(key, *value);
    records.push_back(broker_config_record{*node, key, std::move(value)});
  });
  if (auto storable = check_config_level(*after, image().level()); wrong.code == errc::none && !storable)
    return std::move(storable).error();
  if (wrong.code == errc::none && refuses_every_address(*after))
    return {errc::invalid_config,
            "max.connections.per.ip can be 0 only together with max.connections.per.ip.overrides"};
  if (wrong.code == errc::none)
    add(std::move(records));
  return wrong;
}

error config_control::alter_actor(const altered_resource& wanted) {
  auto& actors = image().actors();
  const auto* known = actors.find(wanted.name);
  option_owner owner{known == nullptr ? config_overrides{} : *known,
                     {},
                     find_actor_option,
                     unknown_actor_option,
                     into().gives_hints()};
  auto after = changed(owner, wanted);
  if (!after)
    return std::move(after).error();
  if (std::ranges::all_of(*after, [](const auto& one) { return is_version_stamp(one.first); }))
    after->clear();
  if (!after->empty()) {
    auto actor = parse_actor(wanted.name, *after);
    if (!actor)
      return std::move(actor).error();
    if ((actor->on_gap == actor_on_gap::stop || !actor->input_ends.empty())
        && image().level() < metadata_level::stops_at_gaps)
      return {errc::invalid_config,
              "on.gap = stop requires metadata.version 16: " + std::string{finalize_upgrade_hint}};
    if (!actor->replies.empty() && image().level() < metadata_level::recorded_owners)
      return {errc::invalid_config, "replies requires metadata.version 16: " + std::string{finalize_upgrade_hint}};
    if (actor->retry_for_ms > 0 && image().level() < metadata_level::failed_jobs_topics)
      return {errc::invalid_config, "retry.for.ms requires metadata.version 16: " + std::string{finalize_upgrade_hint}};
    if (actor->max_wait_ms > 0 && image().level() < metadata_level::limited_waits)
      return {errc::invalid_config, "max.wait.ms requires metadata.version 16: " + std::string{finalize_upgrade_hint}};
    if (actor->late_records == actor_late_records::keep && image().level() < metadata_level::late_letters)
      return {errc::invalid_config, "late.records requires metadata.version 16: " + std::string{finalize_upgrade_hint}};
    if (actor->causes == actor_causes::omitted && image().level() < metadata_level::named_causes)
      return {errc::invalid_config, "causes requires metadata.version 16: " + std::string{finalize_upgrade_hint}};
    if (actor->retiring && image().level() < metadata_level::retiring_actors)
      return {errc::invalid_config, "retire() requires metadata.version 16: " + std::string{finalize_upgrade_hint}};
    if (known == nullptr && actors.size() >= actors_max)
      return {errc::policy_violation, "a cluster can have at most " + std::to_string(actors_max) + " actors"};
    actor->incarnation = incarnation_after(into(), owner.current, *actor);
    result<std::string> pause = std::string{value_or_empty(*after, actor_paused_key)};
    const auto records_pauses = image().level() >= metadata_level::recorded_owners;
    const auto names_pause = std::ranges::contains(wanted.changes, actor_paused_key, &config_change::key);
    if (records_pauses && (names_pause || wanted.replace || known == nullptr))
      pause = pause_after(image(), wanted.name, *pause);
    if (!pause)
      return std::move(pause).error();
    if (known != nullptr && !pause->empty()
        && without_actor_state(to_configs(*actor)) != without_actor_state(owner.current))
      if (auto is_free = check_is_not_renamed(image(), wanted.name); !is_free)
        return std::move(is_free).error();
    add(originals_records(image(), *actor));
    after = with_version(owner.current, std::move(*actor), image().level());
    if (records_pauses && !pause->empty())
      (*after)[std::string{actor_paused_key}] = std::move(*pause);
  }
  if (*after == owner.current)
    return {};
  if (image().level() >= metadata_level::retention_from_write) {
    add(output_retention_records(image(), *after));
    add(table_retention_records(image(), owner.current, *after));
  }
  add({actor_record{wanted.name, {after->begin(), after->end()}}});
  declaration_control{into()}.end_grants(wanted.name, owner.current, *after);
  return {};
}

error config_control::alter_one(const altered_resource& wanted) {
  switch (wanted.kind) {
  case resource_kind::client_metrics:
    return alter_client_metrics(wanted);
  case resource_kind::group:
    return alter_group(wanted);
  case resource_kind::topic: {
    auto corrected = keeping_owner(image(), wanted);
    if (!corrected)
      return std::move(corrected).error();
    if (auto wrong = check_managed_configs(image(), *corrected); wrong.code != errc::none)
      return wrong;
    return alter_topic(*corrected);
  }
  case resource_kind::broker:
    return alter_broker(wanted);
  case resource_kind::actor:
    return alter_actor(wanted);
  case resource_kind::declaration:
    return declaration_control{into()}.alter(wanted);
  }
  return {errc::invalid_request,
          "resource type " + std::to_string(static_cast<int>(wanted.kind))
              + " is not supported: use topic (2), broker (4), client metrics (16) or group (32)"};
}

alter_configs_reply config_control::decide(const alter_configs& what) {
  alter_configs_reply answer;
  std::map<std::pair<resource_kind, std::string>, int> counts;
  for (auto& wanted : what.resources)
    ++counts[{wanted.kind, wanted.name}];
  for (auto& wanted : what.resources) {
    auto wrong = counts[{wanted.kind, wanted.name}] > 1
                     ? error{errc::invalid_request, "the request names the resource more than once"}
                     : alter_one(wanted);
    into().count_hint(wrong);
    answer.resources.push_back({wanted.kind, wanted.name, std::move(wrong)});
  }
  // A smaller min.insync.replicas lets the high watermark go on without the eligible replicas; and where unclean
  // elections are allowed now, nobody need wait any longer.
  auto spares_partitions = [](const altered_resource& one) {
    return one.kind == resource_kind::actor || one.kind == resource_kind::declaration;
  };
  if (!into().empty() && !std::ranges::all_of(what.resources, spares_partitions))
    add_changes(
        {}, broker_standing{image()},
        [](const partition& p) { return p.leader == no_leader || !p.elr.empty() || !p.last_known_elr.empty(); },
        [](partition_change&) {});
  return answer;
}

} // namespace troupe::metadata
