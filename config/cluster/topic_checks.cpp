// Checks topic configs against the tables in runtime/metadata.
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"
#include "config/topology.hpp"
#include "runtime/metadata/configs/topic_config.hpp"

namespace troupe::config {

namespace {

tl::expected<std::string, refusal> read_topic_option(std::string_view name, std::string_view text) {
  auto value = plain_config_value(name, text);
  if (auto valid = metadata::validate_topic_option(name, value); !valid)
    return tl::unexpected(refusal{valid.error().detail, {}});
  return value;
}

tl::expected<std::string, refusal> read_topic_default(std::string_view name, std::string_view text) {
  auto value = plain_config_value(name, text);
  auto& option = metadata::find_broker_option(name)->is;
  if (metadata::validate_value(option, value))
    return value;
  return tl::unexpected(refusal{"'" + std::string{name} + "' is \"" + std::string{text} + '"',
                                "it must be " + metadata::allowed_values(option)});
}

} // namespace

std::string plain_config_value(std::string_view name, std::string_view value) {
  const auto* of_broker = metadata::find_broker_option(name);
  const auto* option = of_broker ? &of_broker->is : metadata::find_topic_option(name);
  if (!option || option->choices.empty())
    return plain_quantity(name, value);
  std::string words;
  for (auto word : split_trimmed(value, ','))
    words.append(",").append(find_choice(metadata::split_list(option->choices), word).value_or(word));
  return words.substr(1);
}

topology_request with_topic_checks(topology_request request) {
  request.read_topic_option = read_topic_option;
  request.topic_defaults.read = read_topic_default;
  for (auto& option : metadata::broker_options_table())
    if (option.topic)
      request.topic_defaults.names.push_back(option.is.name);
  return request;
}

} // namespace troupe::config
