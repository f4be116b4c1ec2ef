// Asks before a command discards data.
#pragma once

#include "cli/common/outcome.hpp"

#include <iostream>

#include <unistd.h>

namespace troupe::command {

/// Whether the user has typed yes. False without a terminal.
inline bool ask_for_yes(const streams& to, const std::string& prompt) {
  if (::isatty(STDIN_FILENO) != 1)
    return false;
  to.err << prompt << std::flush;
  std::string typed;
  return std::getline(std::cin, typed) && typed == "yes";
}

} // namespace troupe::command
