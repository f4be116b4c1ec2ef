// Sends dead letters back: an actor's through a topic that it owns, and a queue's to the partitions that they came
// from.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <troupe/admin.hpp>
#include <troupe/record_batch.hpp>

#include <set>

namespace troupe::operations {

struct replay_report {
  std::map<std::string, std::size_t> records{}; ///< by the topic that they came from
  std::set<std::string> written_topics{};       ///< to which they are sent
  std::size_t timers = 0;                       ///< letters of timers and windows that no input can take
  std::size_t asks = 0;                         ///< whose callers may have repeated them
  std::size_t orphans = 0;                      ///< of a source's outputs, or of a queue whose record is gone
  std::vector<std::string> warnings{};
  std::size_t refused = 0; ///< letters that their topic did not accept; `warnings` names them
};

struct replay_options {
  bool only_checks = false;
  std::optional<std::string> key{};
  std::vector<std::string> conditions{}; ///< as for `troupe consume --where`
  std::size_t count = SIZE_MAX;
  /// Checked between transactions.
  std::function<bool()> is_cancelled = [] { return false; };
  /// Passes the letters without sending them, so that no later replay sends them either. They stay in their topic.
  bool skips = false;
  /// Sees each selected letter that no replay has passed yet, and whether it can be sent back.
  std::function<void(partition_id, const client::received_record&, bool can_be_sent)> on_letter{};
};

/// Each letter is sent once: the actor's group commits its position in the dead-letter topic in the same transaction.
result<replay_report> replay_dead_letters(admin_client& admin, const std::string& name, bool only_checks = false);
result<replay_report> replay_dead_letters(admin_client& admin, const std::string& name, const replay_options& options);

/// Likewise for a share group, whose position is kept by the consumer group GROUP-replay.
result<replay_report> replay_queue_letters(admin_client& admin, const std::string& group,
                                           const replay_options& options);

/// The letters that no replay has passed yet, among the next 1,000 records of each partition of the dead-letter topic.
result<std::size_t> count_waiting_letters(admin_client& admin, const metadata::actor_definition& actor);
/// Likewise, whether a share group has any.
result<bool> has_waiting_letters(admin_client& admin, const std::string& group);

} // namespace troupe::operations
