// troupe tier attach
#pragma once

#include "cli/common/json.hpp"
#include "cli/tier/upkeep_commands.hpp"

namespace troupe::command {

/// The cluster is attached last, so the same command continues after an interruption.
int run_attachment(const upkeep& run, json& summary);

CLI::Option* add_keep_option(CLI::App& app, kept_history& keep);

} // namespace troupe::command
