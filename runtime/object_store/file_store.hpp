// The store behind file:///DIRECTORY.
#pragma once

#include "runtime/object_store/object_store.hpp"

#include <memory>

namespace troupe::objects {

std::shared_ptr<object_store> open_file_store(std::string directory, bool was_used);

} // namespace troupe::objects
