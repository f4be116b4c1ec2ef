// troupe tier copy
#pragma once

#include "cli/commands.hpp"

namespace troupe::command {

void add_tier_copy_command(CLI::App& tier, invocation& chosen);

} // namespace troupe::command
