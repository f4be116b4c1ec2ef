// Finds the Git checkout that holds a file, without running git.
#pragma once

#include <string>

namespace troupe::command {

/// As in runtime/topology/repository_path.hpp. Empty if the nearest checkout around the absolute `path` has no origin,
/// or if there is none. The file need not exist.
std::string repository_path_of(const std::string& path);

} // namespace troupe::command
