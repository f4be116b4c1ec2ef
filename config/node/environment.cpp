#include "config/node/environment.hpp"

#include "config/kafka/image_variables.hpp"
#include "config/text/text.hpp"
#include "runtime/base/strings.hpp"

#include <array>

#include <unistd.h>

namespace troupe::config {

namespace {

constexpr std::string_view troupe_prefix = "TROUPE_";
constexpr std::string_view kafka_prefix = "KAFKA_";
constexpr const char* kafka_switch = "TROUPE_KAFKA_VARIABLES";

constexpr std::string_view unrelated_variables =
    "*_SERVICE_HOST *_SERVICE_PORT_* *_PORT *_PORT_[0-9]* TROUPE_COMMAND_CONFIG TROUPE_KAFKA_VARIABLES TROUPE_SERVER "
    "TROUPE_PROFILE TROUPE_SCHEMA_REGISTRY "
    "KAFKA_OPTS KAFKA_*_OPTS KAFKA_JMX_* KAFKA_HOME KAFKA_VERSION KAFKA_DEBUG KAFKA_LOG KAFKA_TOOLS_*";

/// The convention of Kafka's image: _ is a dot, __ an underscore and ___ a dash.
std::string key_of_variable(std::string_view name) {
  std::string key;
  while (!name.empty()) {
    auto underscores = std::min({name.find_first_not_of('_'), name.size(), std::size_t{3}});
    key += underscores == 0 ? name.front() : "._-"[underscores - 1];
    name.remove_prefix(std::max<std::size_t>(underscores, 1));
  }
  return strings::lower(key);
}

} // namespace

checked<environment_settings> read_environment(const std::map<std::string, std::string>& variables) {
  auto wanted = variables.contains(kafka_switch) ? strings::lower(unquoted(variables.at(kafka_switch))) : "";
  auto reads_kafka = matches_any("true 1", wanted);
  if (!reads_kafka && !wanted.empty() && !matches_any("false 0", wanted))
    return refuse({{kafka_switch}, "invalid value " + quoted_value(wanted), "it must be true or false"});
  environment_settings settings;
  for (const auto& [name, text] : variables) {
    std::string value{unquoted(text)};
    // Kubernetes sets KAFKA_PORT=tcp://... for a service of that name.
    auto is_broker_port =
        matches_any("KAFKA_PORT KAFKA_CFG_PORT KAFKA_*ADVERTISED_PORT", name) && !value.starts_with("tcp:");
    if (value.empty() || (matches_any(unrelated_variables, name) && !is_broker_port))
      continue;
    if (name.starts_with(troupe_prefix))
      settings.troupe.push_back({key_of_variable(name.substr(troupe_prefix.size())), value, {name}});
    else if (reads_kafka && name.starts_with(kafka_prefix)) // Bitnami's image has the prefix KAFKA_CFG_
      settings.kafka.push_back(
          {key_of_variable(name.substr(kafka_prefix.size() + (name.starts_with("KAFKA_CFG_") ? 4 : 0))),
           value,
           {name}});
  }
  if (reads_kafka)
    if (auto found = translate_image_variables(
            settings, variables.contains("KAFKA_OPTS") ? unquoted(variables.at("KAFKA_OPTS")) : "");
        !found.empty())
      return std::unexpected(std::move(found));
  return settings;
}

std::map<std::string, std::string> process_environment() {
  std::map<std::string, std::string> variables;
  for (auto* entry = environ; *entry; ++entry) {
    std::string_view text{*entry};
    if (auto equals = text.find('='); equals != text.npos)
      variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return variables;
}

std::string local_host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

} // namespace troupe::config
