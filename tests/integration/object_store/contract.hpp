// What every implementation of the object store port must do.
#pragma once

#include "runtime/object_store/object_store.hpp"

namespace troupe::test {

/// SeaweedFS has real directories: it lists empty ones for a while, and reads one as an empty object.
enum class folders : bool { implied, real };

/// The store must be empty, and is left empty.
/// Waits for object_store::copy_object().
result<void> copy_in(objects::object_store& store, const std::string& source, const std::string& key);

void check_contract(objects::object_store& store, folders kind = folders::implied);

/// Pseudo-random and therefore incompressible.
bytes patterned(std::size_t size);

} // namespace troupe::test
