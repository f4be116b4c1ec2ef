// The client of the registry that a registry_link locates.
#pragma once

#include "actors/worker/handler/registry_link.hpp"
#include "runtime/schema_client/schema_cache.hpp"

namespace troupe::typed_records {

/// A request waits for at most 100 ms, and continues in the background. `link` must outlive the result.
schema_client::schema_cache schemas_of(const detail::registry_link& link);

} // namespace troupe::typed_records
