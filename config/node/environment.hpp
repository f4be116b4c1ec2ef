// Options from TROUPE_* and KAFKA_* variables.
#pragma once

#include "config/text/setting.hpp"

#include <map>

namespace troupe::config {

struct environment_settings {
  setting_list kafka; ///< empty unless TROUPE_KAFKA_VARIABLES is true
  setting_list troupe;
  std::map<std::string, std::string> users{}; ///< with their passwords
  mistakes warnings{};
};

/// Leaves out empty variables, those that Kubernetes derives from services, and those of Kafka's start scripts.
checked<environment_settings> read_environment(const std::map<std::string, std::string>& variables);

std::map<std::string, std::string> process_environment();
std::string local_host_name();

} // namespace troupe::config
