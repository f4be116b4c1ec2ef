// Why an actor is paused, as its config `paused` records it. Below metadata.version 16, that is always "true".
//
//     paused = ("true" | "by-command") [":" command [":" new name ":" run [":copied"]]]
//
// A command that changes a paused actor records its name. Only a command of that name can take the pause over, so it
// finishes an interrupted run, and no other gets in between. No command ends the pause of a user. During a rename,
// nobody may resume either name, change the old actor, or rename another one to the new name. Each run of a rename
// has the next number, and only the latest may record that its copy is complete, or give up. From then on, no run
// copies again.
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
  bool is_copied = false;
};

actor_pause parse_pause(std::string_view value);
std::string to_config_value(const actor_pause& pause);

/// Says which command has not finished, and what to do.
error unfinished_command_error(const std::string& actor, const actor_pause& pause);

/// The value to store when a client changes it to `wanted`. Empty if the actor runs. A value without a colon leaves the
/// recorded command alone. Error: invalid_request.
result<std::string> pause_after(const metadata_image& image, const std::string& actor, std::string_view wanted);

} // namespace troupe::metadata
