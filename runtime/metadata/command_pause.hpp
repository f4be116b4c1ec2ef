// A command that pauses an actor for a change records that in the actor's config `paused`. If it is interrupted, the
// next such command therefore resumes the actor, which none does after `troupe actor pause`.
#pragma once

#include <string_view>

namespace troupe::metadata {

/// Below metadata.version 16, the controller stores "true" instead.
constexpr std::string_view command_pause_value = "by-command";

} // namespace troupe::metadata
