// troupe actor calls|cancel
#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

void add_open_calls_commands(CLI::App& actor, invocation& chosen);

} // namespace troupe::command
