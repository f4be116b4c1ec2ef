#include "actors/operations/actor/actor_configuration.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/metadata/input_ends.hpp"

#include <algorithm>

namespace troupe::operations {

namespace {

constexpr std::int64_t input_lookup_timeout_ms = 5'000;

/// An input that is missing, hidden or offline gets no entry, because none of that may keep an actor from being stored.
metadata::input_ends ends_of_inputs(const admin_client& admin, std::string_view inputs,
                                    const metadata::input_ends& recorded) {
  admin_client impatient{admin.access(), {.timeout_ms = input_lookup_timeout_ms}};
  metadata::input_ends all;
  for (const auto input : metadata::split_list(inputs)) {
    const std::string topic{input};
    if (all.add_from(recorded, topic))
      continue;
    if (const auto ends = impatient.list_offsets(topic, admin_client::latest))
      all.add(topic, *ends);
  }
  return all;
}

} // namespace

result<void> configure_actor(admin_client& admin, const std::string& name, admin_client::config_changes changes) {
  if (std::ranges::none_of(changes, [](const auto& one) { return one.first == "inputs" || one.first == "on.gap"; }))
    return admin_requests::alter_actor(admin, name, changes);
  const std::string ends_key{metadata::actor_input_ends_key};
  auto configs = admin_requests::find_actor_configs(admin, name, {"inputs", "on.gap", ends_key});
  if (!configs)
    return fail(std::move(configs));
  auto& after = *configs;
  for (const auto& [key, value] : changes)
    after[key] = value.value_or("");
  if (after["on.gap"] == "stop")
    changes.emplace_back(
        ends_key, ends_of_inputs(admin, after["inputs"], metadata::input_ends::parse(after[ends_key])).to_string());
  else if (!after[ends_key].empty())
    changes.emplace_back(ends_key, std::nullopt);
  return admin_requests::alter_actor(admin, name, changes);
}

} // namespace troupe::operations
