// The little of JSON that printing messages needs.
#pragma once

#include <string>
#include <string_view>

namespace troupe::wire {

/// Appends a JSON string with its quotes, in printable ASCII. Bytes that are not UTF-8 become U+FFFD.
void append_json_string(std::string& out, std::string_view text);

} // namespace troupe::wire
