// Looks up a stored config.
#pragma once

#include "runtime/metadata/image.hpp"

namespace troupe::metadata {

/// A view into `configs`.
inline std::string_view value_or_empty(const config_overrides& configs, std::string_view key) {
  const auto found = configs.find(key);
  return found == configs.end() ? std::string_view{} : found->second;
}

} // namespace troupe::metadata
