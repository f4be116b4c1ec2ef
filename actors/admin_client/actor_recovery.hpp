// Skips records, and stops an actor while a command changes it. The name may also be that of a stopped
// cluster::run(), and for a skip that of a stopped cluster::consume().
#pragma once

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/start_point.hpp"

#include <troupe/group_types.hpp>

namespace troupe::admin_requests {

struct recovery_target {
  metadata::actor_definition actor; ///< of a job: its name, and the inputs that have commits
  bool is_placed = true;
  metadata::actor_pause pause{};

  bool is_paused_by_user() const { return actor.paused && !pause.is_by_command; }
};

std::int64_t wall_ms_of(const admin_client& admin);
result<recovery_target> find_recovery_target(admin_client& admin, const std::string& name);
/// Fails if `name` is the old or the new name in an unfinished rename.
result<void> check_is_not_renamed(admin_client& admin, const std::string& name);
/// Waits until the instances of a paused actor have left its group.
result<void> await_no_members(admin_client& admin, const std::string& name);
/// Resumes the actor whatever the outcome, unless a user has paused it before or meanwhile. `command` names the
/// change, as in "a rescale"; an actor that another command has paused is refused.
result<void> while_stopped(admin_client& admin, const std::string& name, const std::string& command,
                           const std::function<result<void>()>& change);
/// Ends the pause that `command` has recorded: resumes the actor, unless a user has paused it. Returns whether it stays
/// paused.
result<bool> end_command_pause(admin_client& admin, const std::string& name, const std::string& command);
/// Deletes the topic by its id, so that a slow command spares one that has replaced it. Error: busy in that case.
result<void> delete_known_topic(admin_client& admin, const std::string& name, const topic_id& id);
/// What it takes to create the topic again.
result<admin_client::new_topic> settings_of_topic(admin_client& admin, const admin_client::topic_info& topic);

/// Narrows the records to skip. With an offset it names one, which need not have failed yet.
struct skip_filter {
  std::optional<std::string> topic{};
  std::optional<std::int32_t> partition{};
  std::optional<std::int64_t> offset{};
};

/// The records that the actor's instances are failing on. Error: not_found if there is none.
result<std::vector<worker::record_id>> records_to_skip(admin_client& admin, const std::string& name,
                                                       const skip_filter& filter);
/// Where the partition begins, if the records from `next` on were deleted up to there.
result<std::optional<offset>> end_of_gap(admin_client& admin, const client::named_partition& input, offset next);
/// Each goes to the dead-letter topic, or is dropped, when its instance reaches it. For one that was deleted, the actor
/// continues at the end of the gap.
result<void> skip_records(admin_client& admin, const std::string& name, const std::vector<worker::record_id>& records);

} // namespace troupe::admin_requests
