// The paths of a node's data directories, compared as text.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace troupe::directories {

/// Each one has its own threads and journal.
constexpr std::size_t directories_max = 32;

/// Without `.`, `..`, and repeated or final slashes.
std::string normal_path(const std::string& path);

/// Why a node cannot use these together: one is listed twice, lies inside another or has a line break in its name, or
/// there are too many.
std::optional<std::string> path_conflict(const std::vector<std::string>& paths);

} // namespace troupe::directories
