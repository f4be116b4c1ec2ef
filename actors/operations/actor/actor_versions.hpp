// Reads the versions of an actor's definition; see runtime/metadata/actor_history.hpp.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <troupe/admin.hpp>

namespace troupe::operations {

struct actor_version {
  std::int64_t number = 0;
  std::optional<timestamp_ms> time{}; ///< empty for version 0
  std::string principal{};            ///< likewise
  metadata::actor_configs configs{};  ///< masked, as in a listing
  bool is_current = false;
};

/// The oldest comes first. A deleted actor has a history too. Error: not_found if it is empty.
result<std::vector<actor_version>> read_actor_versions(admin_client& admin, const std::string& name);

/// `which` is a number, which selects the latest version that has it, or a time as in parse_start(), which selects the
/// version that was current then. Returns the position in `versions`.
result<std::size_t> select_version(const std::vector<actor_version>& versions, std::string_view which);

/// Those whose values differ, or that only one of them has.
std::vector<std::string> changed_keys(const metadata::actor_configs& before, const metadata::actor_configs& after);

} // namespace troupe::operations
