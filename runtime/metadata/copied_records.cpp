#include "runtime/metadata/copied_records.hpp"

#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/topic_owner.hpp"

namespace troupe::metadata {

namespace {

std::string_view value_or_empty(const config_overrides& configs, std::string_view key) {
  const auto found = configs.find(key);
  return found == configs.end() ? std::string_view{} : found->second;
}

} // namespace

std::optional<std::vector<std::string_view>> inputs_copied_into(const metadata_image& image,
                                                                const config_overrides& configs) {
  const auto owner = value_or_empty(configs, owner_key);
  const std::string name{owner.substr(0, owner.find('/'))};
  if (!owner.starts_with(owner_value(name, topic_role::failed))
      && !owner.starts_with(owner_value(name, topic_role::replay)))
    return std::nullopt;
  const auto* actor = is_current_owner(owner) ? image.actors().find(name) : nullptr;
  return split_list(actor == nullptr ? "" : value_or_empty(*actor, "inputs"));
}

config_overrides with_uploads_of_originals(const metadata_image& image, config_overrides configs) {
  constexpr std::string_view key = "remote.log.copy.disable";
  auto originals = inputs_copied_into(image, configs).value_or(std::vector<std::string_view>{});
  originals.append_range(split_list(value_or_empty(configs, failed_jobs_sources_key)));
  if (std::ranges::any_of(originals, [&](std::string_view name) {
        const auto* original = image.find_topic(name);
        return original != nullptr && to_flag(value_or_empty(original->configs, key));
      }))
    configs.emplace(key, "true");
  return configs;
}

} // namespace troupe::metadata
