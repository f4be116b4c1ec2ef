// Typed access to the keys of one entry of a [[section]].
#pragma once

#include "config/cluster/topology_section.hpp"

namespace troupe::config {

/// Reads the keys of one entry. Its errors never quote a value, which could be a misplaced password.
class entry_reader {
public:
  entry_reader(section_context& context, const toml::table& table, std::string section)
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

} // namespace troupe::config
