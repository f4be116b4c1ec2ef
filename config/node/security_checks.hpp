// Validates a node's authentication and authorization options, whether they come from a file or from code.
#pragma once

#include <troupe/node_options.hpp>

#include <string_view>

namespace troupe::config {

struct option_problem {
  std::string_view option;
  std::string message;
};

/// Reads no files.
std::vector<option_problem> check_security_options(const node_options& options);

} // namespace troupe::config
