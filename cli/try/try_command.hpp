// troupe try
#pragma once

#include "cli/common/arguments.hpp"

namespace troupe::command {

void add_try_command(CLI::App& app, invocation& chosen);

} // namespace troupe::command
