// [[link]]
#include "config/cluster/entry_reader.hpp"
#include "config/node/listener.hpp"
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/metadata/link_settings.hpp"

namespace troupe::config {

namespace {

/// Unlike most lists, these may be empty.
void take_link_list(entry_reader& entry, std::string_view key, std::vector<std::string>& into) {
  const auto* node = entry.find(key);
  if (!node)
    return;
  const auto* array = node->as_array();
  into.clear();
  if (node->is_string())
    into.push_back(node->value_or(std::string{}));
  else if (!array || (!array->empty() && !array->is_homogeneous<std::string>()))
    entry.reject(key, "'" + std::string{key} + "' must be a string or a list of strings");
  else
    for (const auto& item : *array)
      into.push_back(item.value_or(std::string{}));
}

void take_link_quantity(entry_reader& entry, std::string_view key,
                        std::optional<std::int64_t> (*parse)(std::string_view), const std::string& shape,
                        std::int64_t& into) {
  const auto* node = entry.find(key);
  if (!node)
    return;
  auto value = node->is_string() ? parse(node->value_or(std::string_view{})) : node->value_exact<std::int64_t>();
  if (value)
    into = *value;
  else
    entry.reject(key, "'" + std::string{key} + "' must be " + shape);
}

metadata::link_settings take_link_settings(entry_reader& entry) {
  metadata::link_settings settings;
  std::vector<std::string> servers;
  take_link_list(entry, "source", servers);
  for (const auto& list : servers)
    for (const auto& server : metadata::split_list(list)) {
      if (!parse_address(server))
        entry.reject("source", "a server in 'source' is not of the form HOST:PORT");
      settings.source.append(settings.source.empty() ? "" : ",").append(server);
    }
  settings.source_config = entry.text("source_config").value_or("");
  take_link_list(entry, "topics", settings.topics);
  take_link_list(entry, "exclude_topics", settings.excluded_topics);
  take_link_list(entry, "groups", settings.groups);
  take_link_list(entry, "exclude_groups", settings.excluded_groups);
  take_link_list(entry, "acls", settings.acl_principals);
  take_link_quantity(entry, "rate_limit", parse_rate_bytes, R"(bytes a second, such as "50MB")",
                     settings.bytes_per_second);
  auto replicas = entry.get<std::int64_t>("replication_factor", "an integer").value_or(-1);
  if (replicas != -1 && (replicas < 1 || replicas > INT16_MAX))
    entry.reject("replication_factor", "'replication_factor' must be from 1 to " + std::to_string(INT16_MAX));
  settings.replication_factor = static_cast<std::int16_t>(replicas);
  settings.keeps_deleted = entry.flag("keep_deleted");
  take_link_quantity(entry, "sync_interval", parse_duration_ms, R"(a duration such as "5s")",
                     settings.sync_interval_ms);
  return settings;
}

} // namespace

std::optional<std::int64_t> parse_rate_bytes(std::string_view text) {
  auto lower = strings::lower(trim(text));
  return parse_size_bytes(lower.ends_with("/s") ? lower.substr(0, lower.size() - 2) : lower);
}

void take_link(section_context& context, const toml::table& table) {
  entry_reader entry{context, table, "link"};
  auto name = entry.text("name").value_or("");
  auto settings = take_link_settings(entry);
  if (table.contains("password"))
    return entry.reject("password",
                        "keep secrets out of the file: put the login in the file that 'source_config' names");
  if (!entry.finish())
    return;
  if (auto named = metadata::validate_link_name(name); !named)
    entry.reject("name", named.error().detail);
  else if (settings.source.empty())
    entry.reject("source", R"(it needs a 'source', such as "kafka1:9092")");
  else if (auto valid = validate(settings); !valid)
    entry.reject({}, valid.error().detail);
  else if (!context.into.links.emplace(name, std::move(settings)).second)
    entry.reject("name", "link '" + name + "' is defined twice");
}

} // namespace troupe::config
