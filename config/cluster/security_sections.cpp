// [[user]], [[acl]] and [[quota]]
#include "config/cluster/entry_reader.hpp"
#include "config/node/node_reading.hpp"
#include "runtime/metadata/security_image.hpp"

#include <filesystem>

namespace troupe::config {

void take_user(section_context& context, const toml::table& table) {
  entry_reader entry{context, table, "user"};
  user_entry user;
  user.where = entry.where();
  user.name = entry.text("name").value_or("");
  user.password_env = entry.text("password_env").value_or("");
  if (auto file = entry.text("password_file"))
    user.password_file = std::filesystem::path{context.source}.parent_path() / *file;
  if (auto mechanisms = parse_scram_mechanisms(entry.list("mechanisms")); !mechanisms)
    entry.reject("mechanisms", mechanisms.error().detail);
  else if (!mechanisms->empty())
    user.mechanisms = *mechanisms;
  auto iterations = entry.get<std::int64_t>("iterations", "an integer").value_or(user.iterations);
  if (iterations < security::scram_iterations_min || iterations > security::scram_iterations_max)
    entry.reject("iterations", "'iterations' must be from 4096 to 16384");
  user.iterations = static_cast<std::int32_t>(iterations);
  if (!entry.finish())
    return;
  if (user.name.empty() || user.name.size() > metadata::security_name_max_bytes)
    entry.reject("name", "'name' must have 1 to " + std::to_string(metadata::security_name_max_bytes) + " bytes");
  else if (user.password_env.empty() == user.password_file.empty())
    entry.reject({}, "give either password_file or password_env");
  else if (!context.into.users.emplace(user.name, user).second)
    entry.reject("name", "user '" + user.name + "' is defined twice");
}

void take_acl(section_context& context, const toml::table& table) {
  entry_reader entry{context, table, "acl"};
  acl_grant grant{.principals = entry.list("principal"),
                  .hosts = entry.list("host"),
                  .topics = entry.list("topic"),
                  .groups = entry.list("group"),
                  .transactional_ids = entry.list("transactional_id"),
                  .cluster = entry.flag("cluster"),
                  .operations = entry.list("operations"),
                  .producer = entry.flag("producer"),
                  .consumer = entry.flag("consumer"),
                  .prefixed = entry.flag("prefixed"),
                  .deny = entry.flag("deny")};
  if (!entry.finish() || context.into.acls.size() > metadata::acls_max)
    return;
  auto acls = grant.expand();
  if (!acls)
    return entry.reject({}, acls.error().detail);
  context.into.acls.insert(acls->begin(), acls->end());
  if (context.into.acls.size() > metadata::acls_max)
    entry.reject({}, "a cluster can have at most " + std::to_string(metadata::acls_max) + " ACLs");
}

void take_quota(section_context& context, const toml::table& table) {
  entry_reader entry{context, table, "quota"};
  auto entity = parse_quota_entity({entry.text("user"), entry.text("client_id"), entry.text("ip")});
  std::map<std::string_view, std::string> written;
  for (auto key : security::quota_names)
    if (auto* node = entry.find(key))
      written[key] = to_config_text(*node).value_or("");
  if (!entry.finish())
    return;
  if (!entity || written.empty())
    return entry.reject({}, entity ? "it sets no quota, such as producer_byte_rate" : entity.error().detail);
  for (const auto& [key, value] : written) {
    auto quota = parse_quota(*entity, key, value);
    if (!quota)
      entry.reject(key, quota.error().detail);
    else if (!context.into.quotas[*entity].emplace(quota->type, *quota->value).second)
      entry.reject(key, std::string{key} + " is set twice for " + security::to_text(*entity));
  }
}

} // namespace troupe::config
