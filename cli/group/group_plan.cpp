#include "cli/group/group_plan.hpp"

#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/topology/node_plan.hpp"

namespace troupe::command {

namespace {

bool is_queue_actor(const planning& plan, const std::string& name) {
  return std::ranges::any_of(plan.file.actors,
                             [&](const auto& one) { return one.definition.name == name && one.definition.is_queue(); });
}

/// The configs that a declared share group gets unless its entry or the cluster sets them. A queue actor sets its own.
std::map<std::string, std::string> group_defaults(const planning& plan, const std::string& name,
                                                  const std::vector<admin_client::config_entry>& existing) {
  const auto& declared = plan.file.groups.at(name).configs;
  const auto is_other_type = !declared.empty() && std::ranges::all_of(declared, [](const auto& one) {
    return one.first.starts_with("consumer.") || one.first.starts_with("streams.");
  });
  if (is_other_type || is_queue_actor(plan, name))
    return {};
  std::map<std::string, std::string> defaults;
  for (const auto& [key, value] : {std::pair{metadata::share_offset_reset_config, "earliest"},
                                   {metadata::share_isolation_config, "read_committed"},
                                   {metadata::share_defaults_config, "true"}}) {
    const auto found = std::ranges::find(existing, key, &admin_client::config_entry::name);
    const auto is_open = found != existing.end() && found->source != admin_client::config_source::group;
    if (is_open && !declared.contains(std::string{key}))
      defaults.emplace(key, value);
  }
  return defaults;
}

/// Empty if there is none.
std::string group_problem(const planning& plan, const std::string& name, const topology::cluster_state& actual) {
  const auto& file = plan.file;
  const auto& configs = file.groups.at(name).configs;
  const std::string topic_config{metadata::dead_letter_topic_config};
  if (is_queue_actor(plan, name))
    for (const auto* key :
         {topic_config.c_str(), "share.delivery.count.limit", "share.auto.offset.reset", "share.isolation.level"})
      if (configs.contains(key))
        return std::string{key} + " is set by the actor of that name; remove it here";
  const auto topic = configs.contains(topic_config) ? configs.at(topic_config) : "";
  const auto is_pruned = plan.prune && plan.ownership.dropped("topic").contains(topic);
  if (topic.empty() || std::ranges::count(file.topics, topic, &config::topic_entry::name) > 0
      || (!is_pruned && actual.topics.contains(topic)))
    return {};
  return "declare its dead-letter topic '" + topic + "' with a [[topic]]";
}

} // namespace

result<reconciliation> plan_groups(const planning& plan, const topology::cluster_state& actual) {
  auto& admin = plan.admin;
  reconciliation planned;
  for (const auto& [name, group] : plan.file.groups) {
    if (auto problem = group_problem(plan, name, actual); !problem.empty())
      planned.problems.push_back({group.where, "group '" + name + "' is invalid", std::move(problem)});
    const admin_client::resource resource{admin_client::resource_type::group, name};
    auto existing = admin.describe_configs(resource);
    if (!existing)
      return fail(std::move(existing));
    topology::change what{topology::change_action::create, "group", name};
    topology::config_changes changes;
    for (const auto& [key, value] : group.configs) {
      const auto found = std::ranges::find(*existing, key, &admin_client::config_entry::name);
      const auto is_set = found != existing->end() && found->source == admin_client::config_source::group;
      if (is_set)
        what.action = topology::change_action::update;
      if (is_set && found->value == value)
        continue;
      what.details.push_back(is_set ? topology::transition(key, found->value.value_or(""), value) : key + ": " + value);
      changes.emplace_back(key, value);
    }
    for (const auto& [key, value] : group_defaults(plan, name, *existing)) {
      what.details.push_back(key + ": " + value + " (default)");
      changes.emplace_back(key, value);
    }
    if (!changes.empty())
      planned.steps.push_back(make_step(std::move(what), [&admin, resource, changes](bool is_dry_run) {
        return admin.alter_configs(resource, changes, is_dry_run).and_then(&admin_client::outcome::to_result);
      }));
  }
  return planned;
}

result<void> spare_letter_topics(const planning& plan, std::set<std::string>& topics) {
  if (topics.empty())
    return {};
  for (const auto& name : plan.ownership.declared_by_others("group")) {
    const auto configs = plan.admin.describe_configs({admin_client::resource_type::group, name});
    if (!configs && configs.error() != errc::permission_denied)
      return fail(configs.error().code, configs.error().detail);
    if (!configs)
      continue;
    for (const auto& one : *configs)
      if (one.name == metadata::dead_letter_topic_config)
        topics.erase(one.value.value_or(""));
  }
  return {};
}

} // namespace troupe::command
