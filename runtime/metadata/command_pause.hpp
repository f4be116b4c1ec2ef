// Why an actor is paused, as its config `paused` records it. Below metadata.version 16, that is always "true".
//
//     paused = ("true" | "by-command") [":" command [":" new name]]
//
// A command that pauses an actor for a change records its name. Only a command of that name can take the pause over,
// so it finishes an interrupted run, and no other resumes the actor in the middle. No command ends the pause of a user.
// Nobody ends that of an actor whose state and offsets are moving to a new name.
#pragma once

#include <troupe/error.hpp>

#include <string>
#include <string_view>

namespace troupe::metadata {

struct actor_pause {
  bool is_by_command = false; ///< otherwise by a user, so that it outlasts the command
  std::string command{};
  std::string renamed_to{};
};

actor_pause parse_pause(std::string_view value);
std::string to_config_value(const actor_pause& pause);

/// Says which command has not finished, and what to do.
error unfinished_command_error(const std::string& actor, const actor_pause& pause);

/// The value to store when a client changes it from `stored` to `wanted`. Empty if the actor runs. Error:
/// policy_violation.
result<std::string> pause_after(const std::string& actor, std::string_view stored, std::string_view wanted);

} // namespace troupe::metadata
