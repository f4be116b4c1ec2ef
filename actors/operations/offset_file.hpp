// Reads a group's saved offsets.
#pragma once

#include <troupe/admin.hpp>

#include <string_view>

namespace troupe::operations {

/// Lines of TOPIC,PARTITION,OFFSET, a table whose header names those columns, or one JSON object on each line.
/// An error begins with the line's number.
result<admin_client::topic_offsets> parse_offset_lines(std::string_view text);

} // namespace troupe::operations
