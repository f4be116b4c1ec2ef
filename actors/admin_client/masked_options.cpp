#include "actors/admin_client/masked_options.hpp"

#include "actors/admin_client/routing.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/actor_secrets.hpp"
#include "runtime/metadata/commands.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/wire/describe_configs.hpp"

namespace troupe::admin_requests {

namespace {

/// As keys of configs, with actor_option_prefix.
std::vector<std::string> masked_keys(const metadata::actor_definition& actor) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : to_configs(actor))
    if (metadata::is_masked(key, value))
      keys.push_back(key);
  return keys;
}

result<void> describe_options_again(admin_client& admin, metadata::actor_definition& actor,
                                    std::vector<std::string> keys) {
  wire::describe_configs_request request;
  request.resources.push_back({static_cast<std::int8_t>(metadata::resource_kind::actor), actor.name, std::move(keys)});
  auto response = admin.call_any<wire::describe_configs_response>(request);
  if (!response)
    return fail(std::move(response));
  for (const auto& one : response->results) {
    if (auto ok = kafka_result(one.error_code, one.error_message); !ok)
      return ok;
    for (const auto& entry : one.configs)
      if (entry.name.starts_with(metadata::actor_option_prefix))
        actor.options[entry.name.substr(metadata::actor_option_prefix.size())] = entry.value.value_or("");
  }
  return {};
}

} // namespace

result<void> unmask_options(admin_client& admin, metadata::actor_definition& listed) {
  auto keys = masked_keys(listed);
  if (keys.empty())
    return {};
  keys.emplace_back(metadata::unmasked_key);
  if (auto described = describe_options_again(admin, listed, std::move(keys)); !described)
    return described;
  if (!masked_keys(listed).empty())
    return fail(errc::permission_denied,
                "permission denied: reading the secrets of actor '" + listed.name + "' needs Alter on the cluster");
  return {};
}

result<void> unmask_known_options(admin_client& admin, metadata::actor_definition& listed,
                                  const metadata::actor_definition& known) {
  const auto known_configs = to_configs(known);
  std::vector<std::string> keys;
  for (const auto& key : masked_keys(listed))
    if (const auto found = known_configs.find(key); found != known_configs.end()) {
      const auto digest = security::digest(security::scram_hash::sha_256, found->second);
      keys.insert(keys.end(), {key, metadata::known_value_key(key, strings::hex(digest))});
    }
  return keys.empty() ? result<void>{} : describe_options_again(admin, listed, std::move(keys));
}

} // namespace troupe::admin_requests
