// Parses headers of the form "Name: value". An error does not quote them, because they may be secret.
#pragma once

#include <troupe/error.hpp>

#include <vector>

namespace troupe::builtin {

/// Names and values.
using header_list = std::vector<std::pair<std::string, std::string>>;

/// Empty if an option may set the header. Host would lead past allowed_urls to another site of the same server.
std::string header_name_problem(const std::string& name);
result<header_list::value_type> parse_header_line(std::string_view line);
/// Skips blank lines.
result<header_list> parse_header_lines(std::string_view text);

} // namespace troupe::builtin
