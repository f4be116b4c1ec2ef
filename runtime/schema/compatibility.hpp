// Compatibility levels, and the check of a new schema against a subject's earlier versions.
#pragma once

#include "runtime/schema/schema.hpp"

#include <optional>
#include <span>

namespace troupe::schema {

/// Backward: the new schema reads old data. Forward: old schemas read new data. Full: both. A transitive level checks
/// every earlier version, and the others only the latest.
enum class compatibility : std::uint8_t {
  none,
  backward,
  backward_transitive,
  forward,
  forward_transitive,
  full,
  full_transitive,
};

/// Confluent's name, such as BACKWARD_TRANSITIVE.
std::string_view name(compatibility level) noexcept;

/// The reverse of `name`, in any letter case.
std::optional<compatibility> parse_compatibility(std::string_view text) noexcept;

bool is_transitive(compatibility level) noexcept;

struct schema_version {
  std::int32_t version = 0;
  schema_ptr schema;
};

/// One message for each way in which `candidate` breaks `level`, naming the version and the field. Empty if it is
/// compatible. `earlier` is ordered oldest first. The check goes back from the latest version and stops at the first
/// incompatible one.
std::vector<std::string> check_compatibility(compatibility level, const parsed_schema& candidate,
                                             std::span<const schema_version> earlier);

} // namespace troupe::schema
