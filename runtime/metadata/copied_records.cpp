#include "runtime/metadata/copied_records.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/config_value.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/topic_owner.hpp"

#include <ranges>

namespace troupe::metadata {

namespace {

/// Returns whether that has added a source.
bool add_sources(const metadata_image& image, const auto& inputs, config_overrides& configs) {
  auto sources =
      std::ranges::to<std::vector<std::string>>(split_list(value_or_empty(configs, copied_from_key))
                                                | std::views::transform([](auto one) { return std::string{one}; }));
  const auto known = sources.size();
  for (const auto& input : inputs) {
    const auto of_input = sources_to_record(image, std::string{input});
    for (const auto source : split_list(of_input))
      if (!std::ranges::contains(sources, source))
        sources.emplace_back(source);
  }
  if (sources.size() > known)
    configs[std::string{copied_from_key}] = strings::join(sources, ",");
  return sources.size() > known;
}

/// All that the actor reads, and all that its topics have got from earlier definitions. Any of that can reach each of
/// them: an open call can become a dead letter, and a replay can become state.
std::vector<std::string> sources_of_actor(const metadata_image& image, const actor_definition& actor) {
  auto sources = actor.inputs;
  sources.append_range(actor.tables);
  for (const auto role : topic_roles)
    if (const auto* owned = image.find_topic(owned_topic(actor.name, role)); owned != nullptr && is_owned(*owned))
      for (const auto source : copied_from(*owned))
        sources.emplace_back(source);
  return sources;
}

/// Null unless the topic with these configs belongs to an actor that has a definition.
const actor_configs* find_owner(const metadata_image& image, const config_overrides& configs) {
  const auto owner = value_or_empty(configs, owner_key);
  return is_current_owner(owner) ? image.actors().find(std::string{owner.substr(0, owner.find('/'))}) : nullptr;
}

void follow_uploads_of_sources(const metadata_image& image, config_overrides& configs) {
  constexpr std::string_view key = "remote.log.copy.disable";
  if (const auto role = role_of_owner(value_or_empty(configs, owner_key));
      role == topic_role::changelog || role == topic_role::repartition) // a restore of the actor needs them
    return;
  if (std::ranges::any_of(split_list(value_or_empty(configs, copied_from_key)), [&](std::string_view name) {
        const auto* original = image.find_topic(name);
        return original != nullptr && to_flag(value_or_empty(original->configs, key));
      }))
    configs.emplace(key, "true");
}

} // namespace

std::vector<std::string_view> inputs_copied_into(const metadata_image& image, const config_overrides& configs) {
  const auto* actor = find_owner(image, configs);
  return split_list(actor == nullptr ? "" : value_or_empty(*actor, "inputs"));
}

std::vector<std::string_view> originals_of(const metadata_image& image, const topic& copies) {
  auto found = copied_from(copies);
  for (std::size_t next = 0; next < found.size(); ++next)
    if (const auto* source = image.find_topic(found[next]))
      for (const auto earlier : copied_from(*source))
        if (!std::ranges::contains(found, earlier))
          found.push_back(earlier);
  return found;
}

config_overrides with_originals(const metadata_image& image, config_overrides configs) {
  if (const auto* stored = find_owner(image, configs); stored && value_or_empty(configs, copied_from_key).empty()) {
    const auto owner = value_or_empty(configs, owner_key);
    if (const auto actor = parse_actor(std::string{owner.substr(0, owner.find('/'))}, *stored))
      add_sources(image, sources_of_actor(image, *actor), configs);
  }
  follow_uploads_of_sources(image, configs);
  return configs;
}

std::vector<record> originals_records(const metadata_image& image, const actor_definition& actor) {
  std::vector<record> records;
  for (const auto role : topic_roles) {
    const auto* copies = image.find_topic(owned_topic(actor.name, role));
    if (copies == nullptr || !is_owned(*copies))
      continue;
    auto configs = copies->configs;
    if (add_sources(image, sources_of_actor(image, actor), configs))
      follow_uploads_of_sources(image, configs);
    for (const auto& [key, value] : configs)
      if (value != value_or_empty(copies->configs, key))
        records.emplace_back(topic_config_record{copies->id, key, value});
  }
  return records;
}

} // namespace troupe::metadata
