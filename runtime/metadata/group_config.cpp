#include "runtime/metadata/group_config.hpp"

namespace troupe::metadata {

namespace {

/// A group config and the broker options that give its default and its bounds.
struct group_option {
  config_option is;
  std::string_view default_from;
  std::string_view least_from;
  std::string_view most_from;
};

constexpr group_option group_options[] = {
    {{consumer_heartbeat_interval_config, option_type::int32, "5000", 1, INT32_MAX, "", option_effect::full,
      "Heartbeat interval of the group's members."},
     "group.consumer.heartbeat.interval.ms",
     "group.consumer.min.heartbeat.interval.ms",
     "group.consumer.max.heartbeat.interval.ms"},
    {{consumer_session_timeout_config, option_type::int32, "45000", 1, INT32_MAX, "", option_effect::full,
      "A member that sends no heartbeat for this long is removed."},
     "group.consumer.session.timeout.ms",
     "group.consumer.min.session.timeout.ms",
     "group.consumer.max.session.timeout.ms"},
};

std::optional<std::int64_t> node_number(const broker_settings& node, std::string_view name) {
  for (const auto* values : {&node.set, &node.built_in})
    if (auto found = values->find(name); found != values->end())
      return to_int64(found->second);
  return std::nullopt;
}

effective_config resolve_group_option(const group_option& option, const config_overrides& own,
                                      const broker_settings& node) {
  std::vector<config_synonym> synonyms;
  if (auto found = own.find(option.is.name); found != own.end())
    synonyms.push_back({option.is.name, found->second, config_source::group});
  if (auto found = node.set.find(option.default_from); found != node.set.end())
    synonyms.push_back({option.default_from, found->second, config_source::node});
  synonyms.push_back({option.default_from, std::string{option.is.default_value}, config_source::built_in});
  return {&option.is, synonyms.front().value, synonyms.front().source, false, synonyms};
}

} // namespace

const config_option* find_group_option(std::string_view name) {
  for (const auto& option : group_options)
    if (option.is.name == name)
      return &option.is;
  return nullptr;
}

error unknown_group_option(std::string_view name, bool with_hint, std::string_view value) {
  std::vector<std::string_view> names;
  for (const auto& option : group_options)
    names.push_back(option.is.name);
  return {errc::invalid_config, "there is no group config " + std::string{name.substr(0, 200)}
                                    + (with_hint ? hint_suffix(suggest_option(name, value, names)) : "")};
}

const config_overrides& group_overrides(const metadata_image& image, const std::string& group) {
  static const config_overrides none;
  const auto* found = image.group_configs().find(group);
  return found ? *found : none;
}

result<std::vector<effective_config>> describe_group_configs(const metadata_image& image, const std::string& group,
                                                             const broker_settings& node) {
  if (group.empty() || group.size() > INT16_MAX)
    return fail(errc::invalid_request, "a group id has 1 to 32767 bytes");
  std::vector<effective_config> all;
  for (const auto& option : group_options)
    all.push_back(resolve_group_option(option, group_overrides(image, group), node));
  return all;
}

result<void> validate_group_configs(const config_overrides& configs, const broker_settings& node) {
  std::map<std::string_view, std::int64_t> values;
  for (const auto& option : group_options) {
    auto config = resolve_group_option(option, configs, node);
    auto bounded = option.is;
    bounded.least = node_number(node, option.least_from).value_or(bounded.least);
    bounded.most = node_number(node, option.most_from).value_or(bounded.most);
    if (auto valid = validate_value(bounded, config.value); !valid && config.source == config_source::group)
      return fail(errc::invalid_config, valid.error().detail + " (see " + std::string{option.least_from} + " and "
                                            + std::string{option.most_from} + ")");
    values[option.is.name] = to_int64(config.value).value_or(0);
  }
  if (!configs.empty() && values[consumer_heartbeat_interval_config] >= values[consumer_session_timeout_config])
    return fail(errc::invalid_config, "consumer.heartbeat.interval.ms must be less than consumer.session.timeout.ms");
  return {};
}

} // namespace troupe::metadata
