#include "runtime/metadata/actor_secrets.hpp"

#include "runtime/base/secrets.hpp"

namespace troupe::metadata {

namespace {

constexpr std::string_view header_list_key = "options.headers";
constexpr std::string_view header_table_prefix = "options.headers.";

/// The position of the quotation mark that ends a JSON string, or the size of the text.
std::size_t json_string_end(std::string_view text, std::size_t from) {
  while (from < text.size() && text[from] != '"')
    from += text[from] == '\\' ? 2 : 1;
  return std::min(from, text.size());
}

/// `lines` is "Name: value", or a JSON array of such lines.
std::string without_header_values(std::string lines) {
  const auto is_array = lines.starts_with("[\"");
  const auto mask = ' ' + std::string{hidden_text};
  for (auto colon = lines.find(':'); colon != lines.npos; colon = lines.find(':', colon + 1)) {
    const auto end = is_array ? json_string_end(lines, colon) : lines.size();
    lines.replace(colon + 1, end - colon - 1, mask);
  }
  return lines;
}

} // namespace

std::string masked_value(std::string_view key, const std::string& value) {
  if (key == header_list_key)
    return without_header_values(value);
  if (key.starts_with(header_table_prefix))
    return value.empty() ? value : std::string{hidden_text};
  return without_credentials(value);
}

actor_configs masked_configs(const actor_definition& actor) {
  auto configs = to_configs(actor);
  for (auto& [key, value] : configs)
    value = masked_value(key, value);
  return configs;
}

bool is_masked(std::string_view key, const std::string& value) {
  const std::string hidden{hidden_text};
  if (key == header_list_key || key.starts_with(header_table_prefix))
    return value.find(hidden) != value.npos;
  return value.find("://" + hidden + '@') != value.npos || value.find('?' + hidden) != value.npos;
}

} // namespace troupe::metadata
