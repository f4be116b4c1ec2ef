// Sends dead letters back in bounded transactions, each of which also commits how far the replay has come.
#pragma once

#include "actors/operations/actor/actor_replay.hpp"
#include "runtime/worker/commit/input_mark.hpp"

#include <troupe/record_batch.hpp>

namespace troupe::operations {

struct letter_copy {
  std::string topic{}; ///< empty: the letter is not sent back
  client::new_record record{};
  std::size_t replay_report::*skipped_as = nullptr; ///< null for a letter of another actor or group
  std::optional<std::size_t> timer_instance{};      ///< for a timer or a window, which waits while it has no topic
  std::string through{};                            ///< the replay topic that takes it instead of `topic`; empty: none

  const std::string& destination() const { return through.empty() ? topic : through; }
};

struct letter_source {
  std::string topic;
  std::string transactional_id;
  std::string position_group;
  /// Also gets the mark of the committed position in the letter's partition.
  std::function<result<letter_copy>(const client::received_record&, const worker::input_mark&)> copy;
  std::int64_t records_max = INT64_MAX; ///< to read in each partition
  /// Only the instances below this number have an input that takes timers and windows. Nothing: all have one.
  std::optional<std::size_t> timer_instances{};
  /// Called once, before the first letter is sent through a replay topic.
  std::function<result<void>()> open_replay_topic{};
};

result<replay_report> send_letters(admin_client& admin, const letter_source& source, const replay_options& options);

} // namespace troupe::operations
