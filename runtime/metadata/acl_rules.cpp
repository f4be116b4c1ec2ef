#include "runtime/metadata/acl_rules.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/metadata/image.hpp"

namespace troupe::metadata {

namespace {

constexpr const char* latest_rules_key = "latest";
constexpr std::string_view allowing_rules_word = "allow";

std::string rules_text(const acl_rules& rules) {
  return std::string{rules.allows_if_no_acl ? allowing_rules_word : "deny"} + ' ' + rules.super_users;
}

std::optional<node_id> registered_broker_of(const metadata_image& image, const std::string& key) {
  const auto number = strings::to_number<std::int32_t>(key);
  if (!number || image.find_broker(node_id{*number}) == nullptr)
    return std::nullopt;
  return node_id{*number};
}

} // namespace

std::optional<acl_rules> inherited_acl_rules(const metadata_image& image, const acl_rules& own) {
  const auto& entries = image.broker_configs(acl_rules_holder);
  const auto latest = entries.find(latest_rules_key);
  if (latest == entries.end())
    return std::nullopt;
  const auto& text = latest->second;
  auto rules = own;
  rules.allows_if_no_acl |= text.starts_with(allowing_rules_word);
  if (rules.super_users.empty())
    rules.super_users = text.substr(text.find(' ') + 1);
  return rules;
}

std::optional<node_id> other_enforcing_broker(const metadata_image& image, node_id self) {
  for (const auto& [key, rules] : image.broker_configs(acl_rules_holder))
    if (const auto broker = registered_broker_of(image, key); broker && *broker != self)
      return broker;
  return std::nullopt;
}

std::vector<broker_config_record> acl_rule_changes(const metadata_image& image, node_id broker,
                                                   const std::optional<acl_rules>& rules) {
  const auto& entries = image.broker_configs(acl_rules_holder);
  const auto own_key = std::to_string(broker.value());
  const auto own = entries.find(own_key);
  const auto stored = own == entries.end() ? std::nullopt : std::optional{own->second};
  const auto wanted = rules ? std::optional{rules_text(*rules)} : std::nullopt;
  if (stored == wanted || image.level() < metadata_level::shared_acl_rules)
    return {};
  std::vector<broker_config_record> changes{{acl_rules_holder, own_key, wanted}};
  // Removing a broker must not open the cluster, so its entry stays until a remaining broker changes its setting.
  for (const auto& [key, text] : entries)
    if (key != latest_rules_key && !registered_broker_of(image, key))
      changes.push_back({acl_rules_holder, key, std::nullopt});
  if (wanted || !other_enforcing_broker(image, broker))
    changes.push_back({acl_rules_holder, latest_rules_key, wanted});
  return changes;
}

} // namespace troupe::metadata
