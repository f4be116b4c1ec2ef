// A link's status as the command line and the console give it.
#pragma once

#include "runtime/mirror/report/status.hpp"

#include <nlohmann/json.hpp>

namespace troupe::mirror {

/// Without the topics and groups.
nlohmann::ordered_json summary_json(const link_status& status);
nlohmann::ordered_json status_json(const link_status& status);
nlohmann::ordered_json problems_json(const std::vector<problem>& problems);

} // namespace troupe::mirror
