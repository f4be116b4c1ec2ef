#include "runtime/metadata/configs/dead_letter_config.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metadata/topic_owner.hpp"

namespace troupe::metadata {

namespace {

std::optional<std::string_view> broker_override(std::string_view key, broker_overrides dynamic,
                                                const broker_settings& node) {
  for (const auto* configs : {&dynamic.one, &dynamic.all, &node.set})
    if (auto found = configs->find(key); found != configs->end())
      return strings::trim(found->second);
  return std::nullopt;
}

std::string dead_letter_refusal(const metadata_image& image, const std::string& name, broker_overrides dynamic,
                                const broker_settings& node) {
  const auto* target = image.find_topic(name);
  if (target && target->is_mirror())
    return read_only_error(name, target->mirror->link).detail;
  if (target && is_owned(*target))
    return "it belongs to an actor, and would be deleted with that actor's state";
  if (!has_kafka_dead_letters(image.features()))
    return target ? "" : "it does not exist";
  if (!target && !to_flag(broker_override(dead_letter_creation_config, dynamic, node).value_or("false")))
    return "it does not exist, and " + std::string{dead_letter_creation_config} + " is false";
  auto follows_kafka = follows_kafka_rules(image, name);
  if (follows_kafka && target && !is_set(target->configs, dead_letter_enable_config))
    return "its " + std::string{dead_letter_enable_config} + " is false";
  if (follows_kafka && name.starts_with("__"))
    return "its name begins with __";
  // A prefix that an operator has set restricts every group.
  auto prefix = broker_override(dead_letter_prefix_config, dynamic, node)
                    .value_or(follows_kafka ? find_broker_option(dead_letter_prefix_config)->is.default_value : "");
  if (!name.starts_with(prefix))
    return "its name does not begin with '" + std::string{prefix} + "', the " + std::string{dead_letter_prefix_config};
  return {};
}

} // namespace

bool has_kafka_dead_letters(const feature_levels& features) {
  return level_of(features, std::string{share_version_feature}) >= 2;
}

std::string dead_letter_topic_of(const config_overrides& group) {
  auto found = group.find(dead_letter_topic_config);
  return std::string{found == group.end() ? "" : strings::trim(found->second)};
}

bool follows_kafka_rules(const metadata_image& image, const std::string& dead_letter_topic) {
  const auto* target = image.find_topic(dead_letter_topic);
  return has_kafka_dead_letters(image.features()) && (!target || target->configs.contains(dead_letter_enable_config));
}

dead_letter_route dead_letter_route_of(const metadata_image& image, const std::string& group,
                                       const share_config& config, node_id broker, const broker_settings& node) {
  const auto& configs = group_overrides(image, group);
  if (config.uses_failed_jobs_topic) // the brokers' rules limit the topics that clients may name
    return {.copies_record = !configs.contains(dead_letter_copy_config) || is_set(configs, dead_letter_copy_config)};
  auto name = dead_letter_topic_of(configs);
  auto follows_kafka = follows_kafka_rules(image, name);
  return {follows_kafka,
          configs.contains(dead_letter_copy_config) ? is_set(configs, dead_letter_copy_config) : !follows_kafka,
          dead_letter_refusal(image, name, image.overrides_of(broker), node)};
}

} // namespace troupe::metadata
