#include "config/text/overlay.hpp"

#include "config/kafka/kafka_names.hpp"

#include <map>

namespace troupe::config {

namespace {

/// `name` has underscores, and also matches dotted keys, which TOML stores as nested tables.
void erase_key(toml::table& table, std::string_view name) {
  for (auto entry = table.begin(); entry != table.end();) {
    auto key = with_underscores(entry->first.str());
    auto* inner = entry->second.as_table();
    auto matches = key == name;
    if (inner && name.starts_with(key + '_')) {
      erase_key(*inner, name.substr(key.size() + 1));
      matches = inner->empty();
    }
    entry = matches ? table.erase(entry) : std::next(entry);
  }
}

// Nodes are moved throughout, because a copy loses its source position.
void move_values(toml::table& base, toml::table& overlay) {
  for (auto& [key, value] : overlay)
    if (auto* inner = base.get_as<toml::table>(key.str()); inner && value.is_table())
      move_values(*inner, *value.as_table());
    else
      base.insert_or_assign(key, std::move(value));
}

void merge_values(toml::table& base, toml::table& overlay) {
  for (auto& [key, value] : flatten(overlay, {}))
    erase_key(base, with_underscores(key.str()));
  move_values(base, overlay);
}

void merge_entries(toml::array& base, toml::array& overlay) {
  auto name_of = [](const toml::node& entry) {
    const auto& table = *entry.as_table();
    return table[table.contains("name") ? "name" : "subject"].value<std::string>();
  };
  std::map<std::string, toml::table*> by_name;
  for (auto& entry : base)
    if (auto name = name_of(entry))
      by_name.emplace(*name, entry.as_table());
  for (auto& entry : overlay) {
    auto name = name_of(entry);
    if (name && by_name.contains(*name)) {
      merge_values(*by_name[*name], *entry.as_table());
      continue;
    }
    base.push_back(std::move(*entry.as_table()));
    if (name)
      by_name.emplace(*name, base.back().as_table());
  }
}

} // namespace

void merge_overlay(toml::table& base, toml::table overlay) {
  for (auto& [key, value] : base)
    if (key.str() != "listeners" && value.is_array_of_tables() && overlay[key.str()].is_array_of_tables()) {
      merge_entries(*value.as_array(), *overlay[key.str()].as_array());
      overlay.erase(key.str());
    }
  merge_values(base, overlay);
}

} // namespace troupe::config
