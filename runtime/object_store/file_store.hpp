// The store behind file:///DIRECTORY.
#pragma once

#include "runtime/object_store/object_store.hpp"

#include <memory>

namespace troupe::objects {

std::shared_ptr<object_store> open_file_store(std::string directory, bool was_used, std::int64_t timeout_ms);

/// False if looking at the directory takes more than a second, as on a hung mount. It need not exist.
bool is_responsive(const std::string& directory);

} // namespace troupe::objects
