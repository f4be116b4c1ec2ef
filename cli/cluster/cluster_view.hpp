// A cluster_view as `troupe cluster status` and `troupe up` show it.
#pragma once

#include "actors/operations/cluster_view.hpp"
#include "cli/cluster/cluster_status.hpp"
#include "cli/common/session.hpp"
#include "runtime/wire/move_report.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::command {

/// Whether somebody leads: the cluster, and every partition.
bool is_led(const operations::cluster_view& view);

std::string view_as_text(const operations::cluster_view& view);
/// One object.
std::string view_as_json(const operations::cluster_view& view);

} // namespace troupe::command
