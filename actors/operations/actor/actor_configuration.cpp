#include "actors/operations/actor/actor_configuration.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/metadata/input_ends.hpp"

#include <algorithm>
#include <ranges>

namespace troupe::operations {

namespace {

constexpr std::int64_t input_lookup_timeout_ms = 5'000;

/// An input that is missing, hidden or offline gets no entry, because none of that may keep an actor from being stored.
metadata::input_ends ends_of_inputs(const admin_client& admin, std::string_view inputs, std::string_view former_inputs,
                                    const metadata::input_ends& former_ends) {
  admin_client impatient{admin.access(), {.timeout_ms = input_lookup_timeout_ms}};
  metadata::input_ends all;
  for (const auto input : metadata::split_list(inputs)) {
    const auto topic = impatient.describe_topic(std::string{input});
    if (!topic)
      continue;
    if (std::ranges::contains(metadata::split_list(former_inputs), input))
      all.add_from(former_ends, topic->id);
    else if (const auto ends = impatient.list_offsets(topic->name, admin_client::latest))
      all.add(topic->id, *ends);
  }
  return all;
}

} // namespace

result<void> configure_actor(admin_client& admin, const std::string& name, admin_client::config_changes changes) {
  if (!std::ranges::contains(changes | std::views::keys, "inputs"))
    return admin_requests::alter_actor(admin, name, changes);
  const std::string ends_key{metadata::actor_input_ends_key};
  auto before = admin_requests::find_actor_configs(admin, name, {"inputs", "on.gap", ends_key});
  if (!before)
    return fail(std::move(before));
  auto after = *before;
  for (const auto& [key, value] : changes)
    after[key] = value.value_or("");
  if (after["on.gap"] == "stop") {
    const auto former_ends = metadata::input_ends::parse((*before)[ends_key]);
    changes.emplace_back(ends_key,
                         ends_of_inputs(admin, after["inputs"], (*before)["inputs"], former_ends).to_string());
  }
  return admin_requests::alter_actor(admin, name, changes);
}

} // namespace troupe::operations
