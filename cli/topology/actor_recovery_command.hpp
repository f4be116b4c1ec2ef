// troupe actor skip|reset
#pragma once

#include "cli/commands.hpp"

namespace troupe::command {

void add_actor_recovery_commands(CLI::App& actor, invocation& chosen);

} // namespace troupe::command
