// The command line for users who type what Kafka's tools or rpk would take.
#pragma once

#include <CLI/CLI.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace troupe::command {

/// Turns `--topic NAME` and `--group NAME` into positional arguments where the command takes the name as one.
std::vector<std::string> with_positional_names(const CLI::App& program, std::vector<std::string> arguments);

/// What to do instead of using `word`, a flag or subcommand of another tool, with `command`. Empty if nothing is known.
std::string_view equivalent_of(const CLI::App& command, std::string_view word);

} // namespace troupe::command
