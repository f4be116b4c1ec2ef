// The plan of `troupe tier attach`, for people and as JSON.
#pragma once

#include "actors/operations/tier/attachment.hpp"
#include "cli/common/json.hpp"

namespace troupe::command {

std::string attachment_text(const operations::attachment_plan& plan, operations::kept_history keep);
json attachment_json(const operations::attachment_plan& plan);

} // namespace troupe::command
