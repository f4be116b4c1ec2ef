// What `troupe group replay` and `troupe actor replay` have in common.
#pragma once

#include "actors/operations/actor/actor_replay.hpp"
#include "cli/common/arguments.hpp"

namespace troupe::command {

/// Why this is no value for `--where`, or empty.
std::string condition_problem(const std::string& text);

struct replay_arguments {
  connection_arguments connection;
  bool is_json = false;
  bool is_confirmed = false;
  std::string name;
  operations::replay_options options;

  /// Adds --dry-run and the options that select letters.
  void add_to(CLI::App& replay);
};

/// Calls `replay` so that Ctrl-C ends it after the current transaction, which is an error. Prints its warnings.
result<operations::replay_report> run_replay(
    const replay_arguments& arguments, const streams& to, admin_client& admin,
    result<operations::replay_report> (*replay)(admin_client&, const std::string&, const operations::replay_options&));

} // namespace troupe::command
