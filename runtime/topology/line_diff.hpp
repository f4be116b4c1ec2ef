// Shows how a text of several lines changes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace troupe::topology {

/// The removed and added lines with one line of context. Each has '-', '+' or ' ', its number, and its text.
std::vector<std::string> line_diff(std::string_view before, std::string_view after);

} // namespace troupe::topology
