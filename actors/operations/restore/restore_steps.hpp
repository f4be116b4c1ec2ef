// Carries out a restore plan. Every step adds only what the cluster lacks, so a restore can be repeated.
#pragma once

#include "actors/operations/moment.hpp"
#include "actors/operations/number_text.hpp"
#include "actors/operations/restore/restore_plan.hpp"
#include "runtime/object_store/object_store.hpp"
#include <troupe/admin.hpp>

namespace troupe::operations {

/// What this run has added.
struct restore_outcome {
  std::size_t configs = 0; ///< of brokers, groups and client metrics
  std::size_t acls = 0;
  std::size_t users = 0;
  std::size_t quotas = 0;
  std::size_t offsets = 0;
  std::size_t actors = 0;
  std::vector<std::string> notes{};
  std::vector<std::string> problems{};
  bool lacks_records = false; ///< that the store lists
  std::set<std::string> created_topics{};
  /// Their creation has failed, but a later run can still do it, unless a producer writes to them first.
  std::set<std::string> postponed_topics{};
  bool is_unfinished = false; ///< the cluster may still hold topics or actors for it
};

/// Makes the checks of run_restore() without a change. Adds to the plan's blockers and notes, and returns the problems
/// that the run will have besides the plan's.
std::vector<std::string> rehearse_restore(admin_client& admin, restore_plan& plan, progress_sink& shown);

/// Holds the topics in the cluster's metadata until they and their offsets are restored; see restore_holding.hpp.
/// Waits for the topics and their copies as long as they make progress within `stall_timeout_ms`.
restore_outcome run_restore(admin_client& admin, objects::object_store& store, const restore_plan& plan,
                            std::int64_t stall_timeout_ms, progress_sink& shown);

// The parts of it.

/// ACLs, users, quotas and configs.
void restore_settings(admin_client& admin, const restore_plan& plan, bool validate_only, restore_outcome& outcome);

/// Those that exist afterwards. Nothing if the restore must not go on.
std::optional<std::set<std::string>> create_restored_topics(admin_client& admin, const restore_plan& plan,
                                                            bool validate_only, progress_sink& shown,
                                                            restore_outcome& outcome);

/// The topics that serve clients, by name.
using serving_topics = std::map<std::string, admin_client::topic_info>;
serving_topics await_restored_topics(admin_client& admin, const std::set<std::string>& names,
                                     std::int64_t stall_timeout_ms, progress_sink& shown, restore_outcome& outcome);

/// Compares the topics with what the store lists for them.
void check_restored_records(admin_client& admin, const restore_plan& plan, const serving_topics& topics,
                            restore_outcome& outcome);

/// Returns the groups that failed.
std::set<std::string> restore_offsets(admin_client& admin, const restore_plan& plan, const serving_topics& topics,
                                      progress_sink& shown, restore_outcome& outcome);

/// Waits for the actors that use a held topic.
result<void> await_stopped_actors(admin_client& admin, const restore_plan& plan, std::int64_t timeout_ms,
                                  progress_sink& shown);
/// Creates the plan's actors where their topics and offsets are there, and pauses restore_plan::paused_actors. Returns
/// the target's actors that must stay stopped.
result<std::set<std::string>> prepare_actors(admin_client& admin, const restore_plan& plan,
                                             const serving_topics& topics, const std::set<std::string>& failed_groups,
                                             restore_outcome& outcome);

/// Waits until the topics no longer depend on their source: they have copied its objects, and a snapshot describes
/// them.
void await_own_backups(admin_client& admin, objects::object_store& store, const restore_plan& plan,
                       const serving_topics& topics, std::int64_t stall_timeout_ms, progress_sink& shown,
                       restore_outcome& outcome);

} // namespace troupe::operations
