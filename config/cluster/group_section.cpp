// [[group]]
#include "config/cluster/entry_reader.hpp"
#include "config/kafka/kafka_names.hpp"
#include "config/node/node_reading.hpp"
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"
#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/configs/share_config.hpp"

namespace troupe::config {

namespace {

std::string group_config_name(std::string_view key) {
  static const std::map<std::string, std::string_view> short_names{
      {"dead_letter_topic", metadata::dead_letter_topic_config},
      {"discard_failed", metadata::share_discard_config},
      {"max_attempts", "share.delivery.count.limit"},
      {"backoff", "share.delivery.backoff.ms"},
      {"max_backoff", "share.delivery.backoff.max.ms"}};
  const auto found = short_names.find(with_underscores(key));
  return found == short_names.end() ? with_dots(key) : std::string{found->second};
}

result<std::string> group_config_value(const std::string& name, const toml::node& node) {
  const auto* option = metadata::find_group_option(name);
  const auto text = to_config_text(node);
  if (!option)
    return fail(
        errc::invalid_config,
        metadata::unknown_group_option(name, true, text.value_or("")).detail
            + " (the other keys are name, dead_letter_topic, discard_failed, max_attempts, backoff and max_backoff)");
  if (!text)
    return fail(errc::invalid_config, name + " must be a string, a number, true or false");
  auto value = option->choices.empty() ? plain_quantity(name, *text) : spelled_as_choices(option->choices, *text);
  return metadata::validate_value(*option, value).transform([&] { return value; });
}

} // namespace

void take_group(section_context& context, const toml::table& table) {
  entry_reader entry{context, table, "group"};
  group_entry group{{}, entry.where()};
  for (const auto& [key, node] : flatten(table, {})) {
    if (key.str() == "name")
      continue;
    const auto name = group_config_name(key.str());
    if (const auto value = group_config_value(name, *node); !value)
      entry.reject(key.str(), value.error().detail);
    else if (!group.configs.emplace(name, *value).second)
      entry.reject(key.str(), name + " is set twice");
  }
  if (const auto name = entry.text("name").value_or(""); name.empty())
    entry.reject("name", "write name = \"...\" under [[group]]");
  else if (!context.into.groups.emplace(name, std::move(group)).second)
    entry.reject("name", "group '" + name + "' is declared twice");
}

} // namespace troupe::config
