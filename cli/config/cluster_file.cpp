#include "cli/config/cluster_file.hpp"

#include "cli/topic/topic_settings.hpp"
#include "config/listener.hpp"
#include "runtime/metadata/topic_config.hpp"

#include <ostream>

namespace troupe::command {

namespace {

tl::expected<std::string, config::refusal> read_topic_option(std::string_view name, std::string_view text) {
  auto value = plain_option_value(name, text);
  if (auto valid = metadata::validate_topic_option(name, value); !valid)
    return tl::unexpected(config::refusal{sentence_of(valid.error()), {}});
  return value;
}

tl::expected<std::string, config::refusal> read_topic_default(std::string_view name, std::string_view text) {
  auto value = plain_option_value(name, text);
  auto& option = metadata::find_broker_option(name)->is;
  if (metadata::validate_value(option, value))
    return value;
  return tl::unexpected(config::refusal{"'" + std::string{name} + "' is \"" + std::string{text} + '"',
                                        "it must be " + metadata::allowed_values(option)});
}

} // namespace

config::checked<config::topology> load_cluster_file(const std::string& path, config::topology_request request) {
  request.read_topic_option = read_topic_option;
  request.topic_defaults.read = read_topic_default;
  for (auto& option : metadata::broker_options_table())
    if (option.topic)
      request.topic_defaults.names.push_back(option.is.name);
  return config::load_topology(path, request);
}

std::optional<config::address> client_address(const config::node_options& node) {
  for (auto& listener : node.listeners)
    if (listener.port != 0)
      return config::address{config::is_unspecified(listener.host) ? "127.0.0.1" : listener.host, listener.port};
  return std::nullopt;
}

void report(const streams& to, const config::mistakes& all) {
  for (auto& wrong : all)
    report(to, wrong.message());
}

void report_warnings(const streams& to, const config::topology& file) {
  for (auto& warning : file.warnings)
    report(to, "warning: " + warning.message());
}

} // namespace troupe::command
