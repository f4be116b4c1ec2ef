// The config providers of Kafka's Java client, which put ${env:NAME}, ${file:PATH:KEY} and ${dir:PATH:NAME} in values.
#pragma once

#include "runtime/security/properties.hpp"

namespace troupe::security {

/// Where the providers get their values.
struct provider_sources {
  std::function<std::optional<std::string>(const std::string& name)> variable;
  std::function<result<std::string>(const std::string& path)> file;

  /// The environment and the files of this process.
  static provider_sources of_process();
};

/// Replaces the references in the settings of the connection, TLS, the login and the registry. A reference that cannot
/// be resolved is an error, which names `path` and the setting. Java would send it as it is.
result<property_map> resolve_config_providers(const std::string& path, property_map properties,
                                              const provider_sources& sources);

} // namespace troupe::security
