// A link or a restore can bring an actor's topics to a cluster that has another actor of the same name.
#pragma once

#include "runtime/metadata/topic_owner.hpp"

#include <algorithm>

namespace troupe::metadata {

/// Whether that actor may own the topic: it must read all of the `sources` from which its records may come. One is
/// enough for NAME-failed, because no actor reads it, and a replay sends back only an actor's own letters.
bool may_own_copies(topic_role role, const std::vector<std::string_view>& sources, const auto& is_read) {
  return std::ranges::all_of(sources, is_read) || (role == topic_role::failed && std::ranges::any_of(sources, is_read));
}

} // namespace troupe::metadata
