// ${NAME} and ${NAME:-default} in a configuration file.
#pragma once

#include "config/text/mistake.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::config {

using variable_lookup = std::function<std::optional<std::string>(const std::string& name)>;

std::optional<std::string> environment_variable(const std::string& name);

/// Replaces variables in TOML text, except in comments and 'literal strings'; $${ stands for ${. A value cannot change
/// the structure or the line numbers: it is escaped in a string, and must be a number or a boolean elsewhere.
checked<std::string> expand_variables(std::string_view text, const std::string& source, const variable_lookup& lookup);

} // namespace troupe::config
