// troupe actor adopt
#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

void add_actor_adopt_command(CLI::App& actor, invocation& chosen);

} // namespace troupe::command
