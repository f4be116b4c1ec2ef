// Errors as the console words them.
#pragma once

#include <string>
#include <string_view>

namespace troupe::admin {

/// Writes Kafka's error codes as words: "INVALID_CONFIG: too low" becomes "invalid config: too low". A code counts only
/// at the start of the text or after ": ", so a quoted name stays as it is.
std::string with_codes_in_words(std::string_view text);

} // namespace troupe::admin
