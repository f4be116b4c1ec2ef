// The values that a node runs with, and where each comes from.
#pragma once

#include "config/topology.hpp"

namespace troupe::config {

struct effective_option {
  std::string name;
  raw_value value;    ///< sizes in bytes and durations in milliseconds
  std::string text;   ///< with a unit
  std::string source; ///< FILE:LINE, a variable, a flag, "derived" or "default"
};

/// `node` is one of `file.nodes`. Sorted by name.
std::vector<effective_option> effective_options(const topology& file, const node_options& node);

/// FILE:LINE, or the name of a variable or flag.
std::string to_string(const place& where);

} // namespace troupe::config
