#include "runtime/metadata/actor_history.hpp"

#include "runtime/metadata/actor_secrets.hpp"

namespace troupe::metadata {

std::string history_key(std::string_view actor, const actor_configs& stored) {
  std::string key{actor};
  for (const auto part : {actor_version_key, actor_version_time_key}) {
    const auto found = stored.find(part);
    key.append(" ").append(found != stored.end() ? found->second : "0");
  }
  return key;
}

bool is_history_key_of(std::string_view key, std::string_view actor) { return key.substr(0, key.find(' ')) == actor; }

actor_configs history_configs(const actor_configs& stored) {
  actor_configs configs;
  for (const auto& [key, value] : stored)
    if (!is_actor_state(key) || is_version_stamp(key))
      configs.emplace(key, masked_value(key, value));
  return configs;
}

} // namespace troupe::metadata
