// Text that is mostly UTF-8, but may have bytes of Latin-1 or Windows-1252, as logs and spreadsheets often do.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace re2 {
class RE2;
}

namespace troupe::schema_client {

/// Reads each byte that is not part of a UTF-8 sequence as Windows-1252. Empty if there is no such byte.
std::optional<std::string> converted_to_utf8(std::string_view text);

/// Like RE2::PartialMatch(), in which even `.` does not match such a byte.
bool contains_match(std::string_view text, const re2::RE2& pattern);

} // namespace troupe::schema_client
