// What `troupe recover` prints: the risks before it changes anything, and the next steps afterwards.
#pragma once

#include "cli/common/json.hpp"
#include "runtime/recovery/quorum_recovery.hpp"

namespace troupe::command {

std::string risks_text(const recovery::recovery_plan& plan);
std::string risks_text(const recovery::rejoin_plan& plan);

std::vector<std::string> next_steps(const recovery::recovery_plan& plan);
std::vector<std::string> next_steps(const recovery::rejoin_plan& plan);

json plan_as_json(const recovery::recovery_plan& plan);
json plan_as_json(const recovery::rejoin_plan& plan);

} // namespace troupe::command
