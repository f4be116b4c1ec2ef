#include "config/kafka/kafka_properties.hpp"

#include "config/text/text.hpp"
#include "config/text/toml_limits.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/security/properties.hpp"

#include <algorithm>

namespace troupe::config {

bool is_properties(std::string_view text, const std::string& source) {
  auto name = strings::lower(source);
  if (name.ends_with(".properties") || name.ends_with(".toml"))
    return name.ends_with(".properties");
  auto properties = security::parse_properties(text);
  auto is_kafka_style = [](const auto& entry) {
    return (entry.first == "listeners" || entry.first.find('.') != std::string::npos)
           && entry.second.verbatim.find_first_of("\"'[") != 0;
  };
  // One or two lines are more likely TOML with an error.
  return properties.size() >= 3 && std::ranges::all_of(properties, is_kafka_style)
         && !parse_toml(text, source).found.empty();
}

checked<setting_list> read_properties(std::string_view text, const std::string& source) {
  setting_list settings;
  for (const auto& [key, property] : security::parse_properties(text))
    settings.push_back({key, std::string{unquoted(property.value)}, {source, property.line, 1}});
  if (settings.size() > entry_keys_max)
    return refuse({{source}, "too many keys", "the limit is " + std::to_string(entry_keys_max) + " keys"});
  std::ranges::sort(settings, {}, [](const setting& one) { return one.at.line; });
  for (const auto& [name, value, at] : settings) {
    if (name.size() > key_max_bytes)
      return refuse({at, "key too long", "the limit is " + std::to_string(key_max_bytes) + " bytes"});
    if (name.empty() || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") != std::string::npos)
      return refuse({at, "invalid property name", "write KEY=VALUE in ASCII, or begin a comment with #"});
  }
  return settings;
}

} // namespace troupe::config
