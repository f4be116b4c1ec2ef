#include "config/kafka_properties.hpp"

#include "config/node_reading.hpp"
#include "config/quantity.hpp"
#include "config/text.hpp"

#include <algorithm>

namespace troupe::config {

namespace {

std::string listener_equivalent(std::string_view key, std::string_view value) {
  constexpr std::string_view scheme = "PLAINTEXT://";
  std::string address = "HOST:PORT";
  for (auto part : split_trimmed(value, ','))
    if (part.starts_with(scheme) && !part.substr(scheme.size()).starts_with(':'))
      address = part.substr(scheme.size());
  return key == "listeners" ? "write listen = \"" + address + '"'
                            : "append ,advertised=" + address + " to the value of listen";
}

std::string toml_equivalent(std::string_view key, std::string_view value,
                            const std::vector<std::string_view>& topic_defaults) {
  if (key == "listeners" || key == "advertised.listeners")
    return listener_equivalent(key, value);
  if (key == "controller.quorum.voters" || key == "controller.quorum.bootstrap.servers")
    return "remove it; a cluster's file has a [[node]] for each node";
  auto* row = find_node_option(key);
  if (!row && std::find(topic_defaults.begin(), topic_defaults.end(), key) == topic_defaults.end())
    return "remove it; Troupe has no such option";
  auto is_text = row && row->kind == option_kind::text;
  auto is_bare = !is_text && (parse_integer(value) || value == "true" || value == "false");
  return "write " + std::string{key} + " = " + (is_bare ? std::string{value} : quoted_value(value));
}

} // namespace

mistakes explain_properties(std::string_view text, const std::string& source,
                            const std::vector<std::string_view>& topic_defaults) {
  mistakes found{{{source, 1, 1}, "this is a Kafka properties file", "Troupe reads TOML; convert it as follows"}};
  if (source.ends_with(".toml") && text.find(" = ") != text.npos)
    return {};
  auto has_extension = source.ends_with(".properties");
  unsigned number = 0;
  for (auto line : split_trimmed(text, '\n')) {
    ++number;
    if (line.empty() || line.starts_with('#') || line.starts_with('!'))
      continue;
    auto equals = line.find('=');
    auto key = trim(line.substr(0, equals));
    auto is_kafka_key = key == "listeners" || key.find('.') != key.npos;
    if (!has_extension && (equals == line.npos || !is_kafka_key || line.find_first_of("\"'") != line.npos))
      return {};
    if (equals != line.npos)
      found.push_back({{source, number, 1},
                       "property '" + std::string{key} + "'",
                       toml_equivalent(key, trim(line.substr(equals + 1)), topic_defaults)});
  }
  // One or two lines are more likely TOML with a mistake.
  auto properties = found.size() - 1;
  return properties >= (has_extension ? 1U : 3U) ? found : mistakes{};
}

} // namespace troupe::config
