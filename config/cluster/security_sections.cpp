// [[user]], [[acl]] and [[quota]]
#include "config/cluster/topology_section.hpp"
#include "config/node/node_reading.hpp"
#include "runtime/metadata/security_image.hpp"

#include <filesystem>

namespace troupe::config {

namespace {

/// Reads the keys of one entry. Its errors never quote a value, which could be a misplaced password.
class security_entry_reader {
public:
  security_entry_reader(section_context& context, const toml::table& table, std::string section)
      : context_(context), table_(table), section_(std::move(section)), places_(places_of(table, context.source)),
        errors_before_(context.found.size()) {}

  const toml::node* find(std::string_view key) {
    known_.push_back(key);
    return table_.get(key);
  }

  template <class T>
  std::optional<T> get(std::string_view key, const char* expected) {
    auto* node = find(key);
    if (node && !node->is<T>())
      reject(key, "'" + std::string{key} + "' must be " + expected);
    return node ? node->value_exact<T>() : std::nullopt;
  }

  std::optional<std::string> text(std::string_view key) { return get<std::string>(key, "a string"); }
  bool flag(std::string_view key) { return get<bool>(key, "true or false").value_or(false); }

  std::vector<std::string> list(std::string_view key) {
    std::vector<std::string> items;
    if (auto* array = table_[key].as_array(); array && array->is_homogeneous<std::string>()) {
      for (const auto& item : *find(key)->as_array())
        items.push_back(item.value_or(std::string{}));
    } else if (auto only = get<std::string>(key, "a string or a non-empty list of strings")) {
      items.push_back(*only);
    }
    return items;
  }

  void reject(std::string_view key, std::string why) {
    context_.found.push_back({places_.of(key), "invalid [[" + section_ + "]]", std::move(why)});
  }

  /// Reports the keys that were not read. True if the entry has no error.
  bool finish() {
    for (const auto& [key, node] : table_)
      if (std::find(known_.begin(), known_.end(), key.str()) == known_.end())
        context_.found.push_back(
            {places_.of(key.str()), "unknown key '" + std::string{key.str()} + "'", hint(key.str())});
    return context_.found.size() == errors_before_;
  }

  const place& where() const { return places_.entry; }

private:
  std::string hint(std::string_view key) const {
    if (key == "password")
      return "keep secrets out of the file: write password_file = \"PATH\" or password_env = \"VARIABLE\"";
    std::string keys;
    for (auto name : known_)
      keys.append(keys.empty() ? "" : ", ").append(name);
    return "[[" + section_ + "]] has " + keys;
  }

  section_context& context_;
  const toml::table& table_;
  std::string section_;
  entry_places places_;
  std::size_t errors_before_;
  std::vector<std::string_view> known_;
};

} // namespace

void take_user(section_context& context, const toml::table& table) {
  security_entry_reader entry{context, table, "user"};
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
  security_entry_reader entry{context, table, "acl"};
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
  security_entry_reader entry{context, table, "quota"};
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
