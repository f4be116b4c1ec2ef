// troupe actor history
#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

void add_actor_history_command(CLI::App& actor, invocation& chosen);

} // namespace troupe::command
