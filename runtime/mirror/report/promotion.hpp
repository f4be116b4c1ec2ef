// Whether a link's topics can be promoted, or a group can move, without losing or repeating a record.
#pragma once

#include "runtime/mirror/report/status.hpp"

namespace troupe::mirror {

/// What stands against promoting the topics of `second`; waiting does not help against one that `has_failed`. Both
/// sync rounds must have begun after the operator's request, and the second after the first had ended.
std::vector<problem> promotion_obstacles(const link_status& first, const link_status& second);

/// What stands against starting the group in this cluster, as of the last sync round.
std::optional<problem> group_obstacle(const link_status& status, const std::string& group);

} // namespace troupe::mirror
