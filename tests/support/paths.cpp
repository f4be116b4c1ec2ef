#include "tests/support/paths.hpp"

namespace troupe::test {

std::string source_path(const std::string& relative) { return TROUPE_SOURCE_DIR "/" + relative; }

std::string build_path(const std::string& relative) { return TROUPE_BUILD_DIR "/" + relative; }

} // namespace troupe::test
