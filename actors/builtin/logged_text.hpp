// What loggers write beyond strict JSON.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe::builtin {

/// The UTF-8 text for the inside of a quoted string, with the escapes of JSON and Go. Half of a surrogate pair becomes
/// U+FFFD. Nothing if a backslash starts no such escape, as in a Windows path.
std::optional<std::string> unescape_logged_string(std::string_view text);

/// Puts quotes around the NaN and Infinity that Python writes, and U+FFFD for the halves of surrogate pairs that
/// JavaScript writes. The rest stays as it is, valid or not.
std::string repair_logged_json(std::string_view text);

} // namespace troupe::builtin
