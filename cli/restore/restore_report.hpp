// A restore's plan and outcome, for people and as JSON.
#pragma once

#include "actors/operations/restore/restore_request.hpp"
#include "cli/common/json.hpp"

namespace troupe::command {

/// Without the problems and blockers.
std::string restore_plan_text(const operations::restore_plan& plan,
                              const std::optional<operations::restore_target>& target);
std::string restore_outcome_text(const operations::restore_plan& plan, const operations::restore_outcome& outcome);
/// `outcome` is null if nothing was carried out.
json restore_json(const operations::restore_plan& plan, const std::optional<operations::restore_target>& target,
                  const operations::restore_outcome* outcome);

} // namespace troupe::command
