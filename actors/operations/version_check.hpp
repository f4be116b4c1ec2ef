// Whether a schema may become a subject's next version.
#pragma once

#include "runtime/schema_client/schema_cache.hpp"

namespace troupe::operations {

/// The registry's reasons against it; empty if it is compatible.
result<std::vector<std::string>> incompatibilities(const schema_client::registry_client& registry,
                                                   const std::string& subject,
                                                   const schema_client::schema_source& source,
                                                   std::optional<std::int32_t> version = {});

/// The same for what the registry cannot be asked: another level, or references that it lacks so far. `versions` are in
/// ascending order.
result<std::vector<std::string>> check_locally(const schema_client::schema_cache& schemas, const std::string& subject,
                                               std::vector<std::int32_t> versions, schema::compatibility level,
                                               const schema::parsed_schema& candidate);

/// The subject's versions; none if it does not exist.
result<std::vector<std::int32_t>> live_versions(const schema_client::registry_client& registry,
                                                const std::string& subject);

} // namespace troupe::operations
