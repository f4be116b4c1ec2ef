// Why an actor is paused, as its config `paused` records it. Below metadata.version 16, that is always "true".
//
//     paused = ("true" | "by-command") [":" command [":" new name ":" run]]
//
// A command that changes a paused actor records its name. Only a command of that name can take the pause over, so it
// finishes an interrupted run, and no other gets in between. No command ends the pause of a user.
//
// Each run of a rename records the new name and the next number. Only the latest run can give up, or define the new
// actor, and for both it states its number without the new name. That definition makes the copy final. Until the old
// actor is deleted, neither of the two can be resumed or changed.
#pragma once

#include <troupe/error.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::metadata {

class metadata_image;

struct actor_pause {
  bool is_by_command = false; ///< otherwise by a user, so that it outlasts the command
  std::string command{};
  std::string renamed_to{};
  std::int64_t run = 0;
};

actor_pause parse_pause(std::string_view value);
std::string to_config_value(const actor_pause& pause);

/// Says which command has not finished, and what to do.
error unfinished_command_error(const std::string& actor, const actor_pause& pause);

/// Fails if `actor` is the old or the new name in an unfinished rename.
result<void> check_is_not_renamed(const metadata_image& image, const std::string& actor);

/// The value to store when a client changes it to `wanted`. Empty if the actor runs. A value without a colon leaves the
/// recorded command alone. Error: invalid_request.
result<std::string> pause_after(const metadata_image& image, const std::string& actor, std::string_view wanted);

} // namespace troupe::metadata
