// The paths of a node's data directories, compared as text.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::directories {

/// Each one has its own threads and journal.
constexpr std::size_t directories_max = 32;

/// Without `.`, `..`, and repeated or final slashes.
std::string normal_path(const std::string& path);

/// Relative paths start at the working directory, because Kafka's tools send absolute ones.
bool is_same_path(const std::string& a, const std::string& b);

/// Whether a value of cordoned.log.dirs covers the directory.
bool is_cordoned(std::string_view list, const std::string& path);
/// Why that is no valid value for a node with these directories.
std::optional<std::string> cordon_problem(std::string_view list, const std::vector<std::string>& paths);

/// Why a node cannot use these together: one is listed twice, lies inside another or has a line break in its name, or
/// there are too many.
std::optional<std::string> path_conflict(const std::vector<std::string>& paths);

} // namespace troupe::directories
