#include "config/text/toml_limits.hpp"

#include "runtime/base/input_file.hpp"

#include <algorithm>

namespace troupe::config {

namespace {

mistake past_limit(place where, std::string what, std::size_t limit, std::string_view unit) {
  return {std::move(where), std::move(what), "the limit is " + std::to_string(limit) + ' ' + std::string{unit}};
}

mistake too_deep(place where) { return past_limit(std::move(where), "nesting too deep", input_depth_max, "levels"); }

/// The position after the string that begins at `begin`. It has to be right only up to the first syntax error.
std::size_t end_of_toml_string(std::string_view text, std::size_t begin) {
  auto quote = text[begin];
  const std::string triple(3, quote);
  auto delimiter = text.substr(begin, text.substr(begin).starts_with(triple) ? 3 : 1);
  for (auto i = begin + delimiter.size(); i < text.size(); ++i) {
    if (quote == '"' && text[i] == '\\')
      ++i;
    else if (delimiter.size() == 1 && (text[i] == quote || text[i] == '\n'))
      return i + 1;
    else if (text.substr(i).starts_with(delimiter)) // its content may end with quotation marks
      return text.find_first_not_of(quote, i);
  }
  return text.size();
}

place place_in_text(std::string_view text, std::size_t position, const std::string& source) {
  auto before = text.substr(0, position);
  return {source, static_cast<unsigned>(std::ranges::count(before, '\n') + 1),
          static_cast<unsigned>(position - (before.rfind('\n') + 1) + 1)};
}

struct toml_position {
  std::size_t depth = 0;
  std::size_t key_bytes = 0;
};

/// `keys` counts those of the enclosing entry.
std::optional<mistake> check_toml_node(const toml::node& node, toml_position at, std::size_t& keys,
                                       const std::string& source) {
  auto where = [&] { return place{source, node.source().begin.line, node.source().begin.column}; };
  if (at.depth > input_depth_max)
    return too_deep(where());
  if (at.key_bytes > key_max_bytes)
    return past_limit(where(), "key too long", key_max_bytes, "bytes");
  if (const auto* table = node.as_table(); table && !table->empty()) {
    for (const auto& [key, value] : *table)
      if (auto wrong = check_toml_node(value, {at.depth + 1, at.key_bytes + key.length() + (at.key_bytes > 0 ? 1 : 0)},
                                       keys, source))
        return wrong;
    return std::nullopt;
  }
  if (++keys > entry_keys_max)
    return past_limit(where(), "too many keys in one table", entry_keys_max, "keys");
  if (const auto* array = node.as_array())
    for (const auto& entry : *array) {
      std::size_t entry_keys = 0;
      if (auto wrong = check_toml_node(entry, {at.depth + 1, 0}, entry_keys, source))
        return wrong;
    }
  return std::nullopt;
}

} // namespace

std::optional<mistake> check_toml_text(std::string_view text, const std::string& source) {
  if (static_cast<std::size_t>(std::ranges::count(text, '\n')) > file_lines_max)
    return past_limit({source}, "too many lines", file_lines_max, "lines");
  std::size_t dots = 0;
  std::size_t brackets = 0;
  std::size_t keys = 0;
  auto is_value = false;
  for (std::size_t i = 0; i < text.size();) {
    auto c = text[i];
    dots = c == '.' ? dots + 1 : c == '=' || c == ',' || c == '\n' ? 0 : dots;
    is_value = c == '=' || (is_value && (c != '\n' || brackets > 0));
    if (c == '=' || c == '.' || (c == '[' && brackets == 0 && !is_value))
      ++keys;
    if (c == '[' || c == '{')
      ++brackets;
    else if ((c == ']' || c == '}') && brackets > 0)
      --brackets;
    if (dots >= input_depth_max || brackets > input_depth_max)
      return too_deep(place_in_text(text, i, source));
    if (keys > file_keys_max)
      return past_limit(place_in_text(text, i, source), "too many keys", file_keys_max, "keys and tables");
    i = c == '#' ? text.find('\n', i) : c == '"' || c == '\'' ? end_of_toml_string(text, i) : i + 1;
  }
  return std::nullopt;
}

std::optional<mistake> check_toml_tree(const toml::table& top, const std::string& source) {
  std::size_t keys = 0;
  return check_toml_node(top, {}, keys, source);
}

} // namespace troupe::config
