// Secrets of built-in actors. They stay in files on each node, so that no definition or listing has them.
#pragma once

#include <string>
#include <vector>

namespace troupe::builtin {

/// By the rule of security::parse_secret(), so never empty. `directories` are the node's file_directories. Throws
/// std::runtime_error, whose text has nothing of the content.
std::string read_credential(const std::vector<std::string>& directories, const std::string& path);

} // namespace troupe::builtin
