// troupe actor delete
#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

void add_actor_delete_command(CLI::App& actor, invocation& chosen);

} // namespace troupe::command
