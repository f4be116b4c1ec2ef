// Sends an actor's dead letters back to the topics and partitions that they came from.
#pragma once

#include <troupe/admin.hpp>

namespace troupe::command {

struct replay_report {
  std::map<std::string, std::size_t> records{}; ///< by topic
  std::size_t timers = 0;                       ///< letters of timers and windows, which have no record to send
};

/// Each letter is sent once: the actor's group commits its position in the dead-letter topic in the same transaction.
result<replay_report> replay_dead_letters(admin_client& admin, const std::string& name, bool only_checks = false);

} // namespace troupe::command
