// troupe tier own
#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

void add_own_command(CLI::App& tier, invocation& chosen);

} // namespace troupe::command
