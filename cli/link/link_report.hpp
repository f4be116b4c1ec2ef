// How the subcommands of `troupe link` print problems and results.
#pragma once

#include "cli/common/json.hpp"
#include "cli/link/link_actions.hpp"

namespace troupe::command {

/// One line each on standard error; a message that many topics share is counted after the first few.
void report_link_problems(const streams& to, const std::vector<mirror::problem>& problems);

/// "link 'old'", or "2 topics of link 'old'" with --topics.
std::string link_subject(const link_arguments& arguments, std::size_t topics);

/// Prints `text`, or with --json an object with the link's name, the action, `is_done` and `more`.
void print_link_result(const link_arguments& arguments, const streams& to, std::string_view action, bool is_done,
                       const std::string& text, const json& more = json::object());

} // namespace troupe::command
