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
  std::size_t orphans = 0;                      ///< of a source or a former input, or a job that is gone
  std::vector<std::string> warnings{};
  std::size_t refused = 0; ///< letters that their topic did not accept; `warnings` names them
  /// After the last letter that it has sent or passed, in each partition that has one. As replay_options::until, it
  /// limits a replay to the letters of its dry run.
  admin_client::partition_offsets until{};
  bool is_complete = true; ///< false if it has stopped at a limit, so that more letters may wait

  /// The letters that it sends back, or would.
  std::size_t sendable() const;
  /// With those that it cannot send.
  std::size_t total() const { return sendable() + timers + asks + orphans; }
};

/// Where a letter is in its dead-letter topic.
struct letter_id {
  partition_id partition;
  offset at;
};

using letter_visitor = std::function<void(partition_id, const client::received_record&, bool can_be_sent)>;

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
  letter_visitor on_letter{};
  std::optional<letter_id> letter{}; ///< only this one
  /// Only letters before these offsets, and none of other partitions.
  std::optional<admin_client::partition_offsets> until{};
};

/// Each letter is sent once: the actor's group commits its position in the dead-letter topic in the same transaction.
result<replay_report> replay_dead_letters(admin_client& admin, const std::string& name, bool only_checks = false);
result<replay_report> replay_dead_letters(admin_client& admin, const std::string& name, const replay_options& options);

/// Likewise for a share group, whose position is kept by the consumer group GROUP-replay.
result<replay_report> replay_queue_letters(admin_client& admin, const std::string& group,
                                           const replay_options& options);

/// A count reads at most this many offsets of each partition, because other actors may share the dead-letter topic.
constexpr std::int64_t counted_offsets_max = 20'000;

struct letter_count {
  std::size_t letters = 0;
  bool is_complete = true; ///< false: there are at least so many
};

struct letter_counting {
  std::size_t letters_max = 1'000;
  letter_visitor on_letter{};
};

/// The letters that no replay has passed yet. The actor may be a queue.
result<letter_count> count_waiting_letters(admin_client& admin, const metadata::actor_definition& actor,
                                           const letter_counting& how = {});
/// Likewise for a share group, which needs a dead-letter topic.
result<letter_count> count_queue_letters(admin_client& admin, const std::string& group,
                                         const letter_counting& how = {});

} // namespace troupe::operations
