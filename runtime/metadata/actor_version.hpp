// The version of an actor, which its outputs and its history name. Not the version of a handler's state.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

namespace troupe::metadata {

/// Eight hexadecimal digits: a checksum of the stored definition as a listing shows it. So it stays the same after a
/// pause, a restart, a rename or a change of a masked secret, and returns if an earlier definition is applied again.
std::string version_of(const actor_definition& actor);

} // namespace troupe::metadata
