// troupe actor close-windows
#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

void add_close_windows_command(CLI::App& actor, invocation& chosen);

} // namespace troupe::command
