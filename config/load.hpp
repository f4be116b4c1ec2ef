// What the command line changes in a node's configuration.
#pragma once

#include "config/text/mistake.hpp"
#include <troupe/node_options.hpp>

#include <optional>
#include <string>
#include <vector>

namespace troupe::config {

/// What the command line says. It goes before the file.
struct overrides {
  std::optional<std::string> data_directory;
  /// "HOST:PORT[,insecure][,advertised=HOST:PORT]"; if there are any, they replace all listeners of the file.
  std::vector<std::string> listeners;
  /// "name=value", for the options at the top of the file.
  std::vector<std::string> settings;
};

} // namespace troupe::config
