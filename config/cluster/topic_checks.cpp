// Checks topic configs against the tables in runtime/metadata.
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"
#include "config/topology.hpp"
#include "runtime/metadata/configs/topic_config.hpp"

namespace troupe::config {

namespace {

std::expected<std::string, refusal> read_topic_option(std::string_view name, std::string_view text) {
  auto value = plain_config_value(name, text);
  if (auto valid = metadata::validate_topic_option(name, value); !valid)
    return std::unexpected(refusal{valid.error().detail, {}});
  return value;
}

} // namespace

std::string plain_config_value(std::string_view name, std::string_view value) {
  const auto* of_broker = metadata::find_broker_option(name);
  const auto* option = of_broker ? &of_broker->is : metadata::find_topic_option(name);
  return option && !option->choices.empty() ? spelled_as_choices(option->choices, value) : plain_quantity(name, value);
}

topology_request with_topic_checks(topology_request request) {
  request.read_topic_option = read_topic_option;
  return request;
}

} // namespace troupe::config
