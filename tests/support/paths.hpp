// Absolute paths for tests. Only paths.cpp is compiled with them, so that ccache can share the rest between clones.
#pragma once

#include <string>

namespace troupe::test {

/// The absolute path of a file in the source tree.
std::string source_path(const std::string& relative);

/// The absolute path of a file in the build tree.
std::string build_path(const std::string& relative);

} // namespace troupe::test
