// Writes an actor's definition as a topology file has it.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

namespace troupe::config {

/// An [[actor]] that gives these configs when it is read. No environment variable is expanded in it, and it has no
/// control character besides line ends and tabs.
std::string actor_toml(const std::string& name, const metadata::actor_configs& configs, bool grants_acls);

} // namespace troupe::config
