// Reads Kafka's server.properties.
#pragma once

#include "config/text/setting.hpp"

#include <string_view>

namespace troupe::config {

/// By the file's extension or, if it is not valid TOML, by its lines.
bool is_properties(std::string_view text, const std::string& source);

/// In the order of the file. As in Kafka, the last value of a repeated key counts.
checked<setting_list> read_properties(std::string_view text, const std::string& source);

} // namespace troupe::config
