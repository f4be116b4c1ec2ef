#include "actors/admin/console/config_changes.hpp"

#include "config/kafka/kafka_names.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/limits.hpp"

namespace troupe::admin {

namespace {

/// A negative retention is unlimited. An unknown one is taken to be.
std::int64_t retention_limit(std::string_view value) {
  auto limit = config::parse_integer(value).value_or(-1);
  return limit < 0 ? INT64_MAX : limit;
}

/// Empty if the change discards nothing.
std::string discarded_by(std::string_view name, std::string_view before, std::string_view after) {
  if (name.starts_with("log.")) // a broker's default for its topics
    name.remove_prefix(4);
  auto limit = retention_limit(after);
  auto is_lower = limit < retention_limit(before);
  auto gains = [&](std::string_view word) {
    return after.find(word) != after.npos && before.find(word) == before.npos;
  };
  if (name == "retention.ms" && is_lower)
    return "records older than " + config::format_duration(limit);
  if (name == "retention.bytes" && is_lower)
    return "the oldest records of a partition beyond " + config::format_size(limit);
  if (name == "cleanup.policy" && gains("delete"))
    return "records beyond the retention limits, even the last one of a key";
  if (name == "cleanup.policy" && gains("compact"))
    return "all records but the last one of each key";
  return {};
}

} // namespace

admin_client::config_changes plain_changes(text_pairs written) {
  for (auto& [name, value] : written)
    if (name = config::with_dots(name); value)
      value = config::plain_config_value(name, *value);
  return written;
}

std::vector<std::string> discard_warnings(const admin_client::config_changes& changes,
                                          const std::vector<admin_client::config_entry>& before) {
  std::vector<std::string> warnings;
  for (const auto& [name, value] : changes) {
    auto found = std::ranges::find(before, name, &admin_client::config_entry::name);
    auto entry = found == before.end() ? admin_client::config_entry{} : *found;
    auto after = value.value_or(entry.inherited.value_or(""));
    if (auto lost = discarded_by(name, entry.value.value_or(""), after); !lost.empty())
      warnings.push_back(name + "=" + after + " discards " + lost + ". They cannot be restored.");
  }
  return warnings;
}

std::vector<std::string> new_topic_warnings(const admin_client::config_changes& configs) {
  auto usual = [](const char* name, std::string value) {
    admin_client::config_entry entry;
    entry.name = name;
    entry.value = std::move(value);
    return entry;
  };
  return discard_warnings(configs,
                          {usual("retention.ms", "60000"), usual("retention.bytes", std::to_string(limits::mib)),
                           usual("cleanup.policy", "compact,delete")});
}

} // namespace troupe::admin
