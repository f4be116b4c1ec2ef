// What the built-in schema registry requires of its topic. Records whose schema is lost cannot be read.
#pragma once

#include "runtime/metadata/image.hpp"

namespace troupe::metadata {

/// Why the registry cannot keep schemas in such a topic, and what to do; empty if it can.
std::string schemas_topic_problem(std::size_t partitions, const config_overrides& configs);

} // namespace troupe::metadata
