// troupe tier attach, repair, clean and own
#pragma once

#include "actors/operations/tier/upkeep.hpp"
#include "cli/common/arguments.hpp"

namespace troupe::command {

/// `troupe tier attach --yes`. Returns the exit code.
int attach_to_store(const streams& to, const operations::opened_store& store, admin_client& admin,
                    operations::kept_history keep);

CLI::Option* add_keep_option(CLI::App& app, operations::kept_history& keep);
void add_upkeep_commands(CLI::App& tier, invocation& chosen);

} // namespace troupe::command
