// troupe tier repair, troupe tier clean
#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

void add_upkeep_commands(CLI::App& tier, invocation& chosen);

} // namespace troupe::command
