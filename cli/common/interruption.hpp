// SIGINT and SIGTERM, for a command that has something to do before it ends.
#pragma once

#include <csignal>

namespace troupe::command {

/// As long as this exists, the first signal only ends what waits; a second one ends the process.
class interruption {
public:
  interruption() noexcept;
  ~interruption();
  interruption(const interruption&) = delete;
  interruption& operator=(const interruption&) = delete;

  bool has_come() const noexcept;

private:
  struct sigaction interrupt_before_ {};
  struct sigaction terminate_before_ {};
};

} // namespace troupe::command
