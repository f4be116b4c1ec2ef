// A node reports the traits of its program's own types, so that other programs treat them as it does.
#pragma once

#include "runtime/metadata/actor_definition.hpp"
#include "runtime/worker/placement/report.hpp"

#include <troupe/handler_traits.hpp>

#include <optional>

namespace troupe::worker {

/// For node_report::traits: the names of the flags that are set.
std::vector<std::string> trait_names(const handler_traits& traits);
/// The inverse. It ignores the names of later releases.
handler_traits traits_named(const std::vector<std::string>& names);

/// Nothing unless the actor may run on that node, and the node reports the traits of its type.
std::optional<handler_traits> reported_traits(const metadata::actor_definition& actor, const node_report& report);

} // namespace troupe::worker
