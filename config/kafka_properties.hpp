// Recognises Kafka's server.properties where TOML was expected, and says how to convert it.
#pragma once

#include "config/mistake.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::config {

/// For a text that is not TOML: one error that says it is a properties file, then the TOML equivalent of each
/// property. Empty if it does not look like one. `topic_defaults` are the keys accepted besides node options.
mistakes explain_properties(std::string_view text, const std::string& source,
                            const std::vector<std::string_view>& topic_defaults);

} // namespace troupe::config
