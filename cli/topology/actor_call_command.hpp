#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

/// troupe actor ask|tell|get
void add_actor_call_commands(CLI::App& actor, invocation& chosen);

} // namespace troupe::command
