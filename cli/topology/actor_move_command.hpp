// troupe actor rescale|rename|replay
#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

void add_actor_move_commands(CLI::App& actor, invocation& chosen);

} // namespace troupe::command
