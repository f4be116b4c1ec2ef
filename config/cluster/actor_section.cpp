// [[actor]]
#include "config/cluster/topology_section.hpp"
#include "config/node/node_reading.hpp"
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/unit_hint.hpp"

#include <cctype>

namespace troupe::config {

namespace {

std::vector<std::string> actor_keys() {
  std::vector<std::string> keys{"name", "options", "renamed_from", "grant_acls"};
  for (auto& option : metadata::actor_options())
    if (!metadata::is_actor_state(option.name))
      keys.push_back(with_underscores(option.name));
  return keys;
}

std::expected<std::string, refusal> read_actor_value(const metadata::config_option& option, std::string_view key,
                                                     const std::string& text) {
  auto value = plain_quantity(option.name, text);
  if (!option.choices.empty())
    for (auto& c : value)
      c = c == '_' ? '-' : static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (metadata::validate_value(option, value))
    return value;
  if (text.size() > metadata::actor_definition_max_bytes)
    return std::unexpected(
        refusal{"'" + std::string{key} + "' has " + std::to_string(text.size()) + " bytes",
                "the whole definition of an actor may have " + std::to_string(metadata::actor_definition_max_bytes)});
  return std::unexpected(
      refusal{"'" + std::string{key} + "' is \"" + text.substr(0, metadata::actor_name_max_bytes) + '"',
              "it must be " + metadata::allowed_values(option) + metadata::unit_hint(option.name, value)});
}

/// An option of the actor's type may also list whole numbers.
std::optional<std::string> type_option_text(const toml::node& node) {
  auto is_item = [](const toml::node& item) { return item.is_string() || item.is_integer(); };
  const auto* items = node.as_array();
  if (items == nullptr || !std::all_of(items->begin(), items->end(), is_item))
    return to_config_text(node);
  toml::array texts;
  for (const auto& item : *items)
    texts.push_back(to_config_text(item).value_or(""));
  return to_config_text(texts);
}

void take_actor_key(section_context& context, const toml::key& key, const toml::node& node,
                    metadata::actor_configs& configs) {
  auto name = key.str().starts_with(metadata::actor_option_prefix) ? std::string{key.str()} : with_dots(key.str());
  auto subject = "'" + std::string{key.str()} + "'";
  auto at = place_of(node.source(), context.source);
  auto* option = metadata::find_actor_option(name);
  auto text = name.starts_with(metadata::actor_option_prefix) ? type_option_text(node) : to_config_text(node);
  if (name == "options") {
    if (!node.is_table())
      context.found.push_back({at, subject + " is not a table", "write options = { key = \"value\" }"});
  } else if (!option || metadata::is_actor_state(name)) {
    auto keys = actor_keys();
    context.found.push_back(unknown_key(context.source, key, node, {keys.begin(), keys.end()}));
  } else if (!text) {
    context.found.push_back({at, subject + " is " + std::string{kind_of(node)},
                             "write a string, a list of strings, a number, true or false"});
  } else if (auto value = read_actor_value(*option, key.str(), *text); !value) {
    context.found.push_back({at, value.error().what, value.error().hint});
  } else if (!configs.emplace(name, *value).second) {
    context.found.push_back({at, subject + " is set twice", "remove one of the spellings"});
  }
}

std::string former_actor_name(section_context& context, const toml::table& table, const std::string& name) {
  std::string former;
  for (auto& [key, node] : flatten(table, {}))
    if (with_underscores(key.str()) == "renamed_from") {
      former = node->value_or(std::string{});
      if (former.empty() || former == name)
        context.found.push_back({place_of(node->source(), context.source), "'renamed_from' is not another name",
                                 "write the actor's former name as a string"});
    }
  return former;
}

bool has_acl_grant(section_context& context, const toml::table& table) {
  auto is_granted = false;
  for (auto& [key, node] : flatten(table, {}))
    if (with_underscores(key.str()) == "grant_acls") {
      const auto text = strings::lower(to_config_text(*node).value_or(""));
      is_granted = text == "true";
      if (!is_granted && text != "false")
        context.found.push_back(
            {place_of(node->source(), context.source), "'grant_acls' is not a boolean", "write true or false"});
    }
  return is_granted;
}

/// Such a key says how to apply the actor, and is no part of its definition.
bool is_instruction(std::string_view key) {
  const auto name = with_underscores(key);
  return name == "renamed_from" || name == "grant_acls";
}

option_lists option_lists_of(const toml::table& table) {
  option_lists lists;
  for (auto& [key, node] : flatten(table, {}))
    if (node->is_array() && key.str().starts_with(metadata::actor_option_prefix)) {
      auto& items = lists[std::string{key.str().substr(metadata::actor_option_prefix.size())}];
      for (auto& item : *node->as_array())
        items.push_back(to_config_text(item).value_or(""));
    }
  return lists;
}

/// If the script is a multi-line string, its place becomes column 1 of its first line, so that errors can name a line.
void place_script(const toml::table& table, entry_places& places) {
  const auto* script = table["options"]["script"].as_string();
  if (script == nullptr)
    return;
  const auto line_ends = static_cast<unsigned>(std::ranges::count(script->get(), '\n'));
  if (const auto& written = script->source(); line_ends > 0 && written.end.line >= written.begin.line + line_ends)
    places.keys["options_script"] = {places.of("options.script").source, written.end.line - line_ends, 1};
}

} // namespace

void take_actor(section_context& context, const toml::table& table) {
  auto& found = context.found;
  auto errors_before = found.size();
  auto places = places_of(table, context.source);
  place_script(table, places);
  metadata::actor_configs configs;
  for (auto& [key, node] : flatten(table, {}))
    if (key.str() != "name" && !is_instruction(key.str()))
      take_actor_key(context, key, *node, configs);
  auto name = table["name"].value_or(std::string{});
  if (name.empty())
    found.push_back({places.entry, "an actor without a name", "write name = \"...\" under [[actor]]"});
  for (auto& other : context.into.actors)
    if (other.definition.name == name)
      found.push_back({places.entry, "actor '" + name + "' is defined twice",
                       "line " + std::to_string(other.places.entry.line) + " already defines it; remove one of them"});
  auto renamed_from = former_actor_name(context, table, name);
  if (has_acl_grant(context, table))
    context.into.granted_actors.insert(name);
  if (found.size() > errors_before)
    return;
  context.into.actor_lists[name] = option_lists_of(table);
  auto actor = metadata::parse_actor(name, configs);
  if (actor)
    return context.into.actors.push_back({std::move(*actor), std::move(places), std::move(renamed_from)});
  auto& detail = actor.error().detail;
  auto key = with_underscores(detail.substr(0, detail.find(' ')));
  found.push_back({places.of(key), "actor '" + name + "' is invalid", key + detail.substr(key.size())});
}

} // namespace troupe::config
