// A program may have a type with the name of a built-in one. An option of the actor records that it means the program's
// type, so that a node with the built-in one leaves it alone, also while that program is down. Every release can store
// it.
#pragma once

#include "runtime/metadata/actor_definition.hpp"

#include <algorithm>

namespace troupe::metadata {

constexpr const char* own_type_option = "troupe_own_type";

inline bool has_own_type(const actor_definition& actor) {
  const auto found = actor.options.find(own_type_option);
  return found != actor.options.end() && found->second == "true";
}

inline bool may_run_on(const actor_definition& actor, const std::string& node) {
  return actor.nodes.empty() || std::ranges::count(actor.nodes, node) > 0;
}

/// Whether the actor may run on the node of this worker::node_report, whose program has added its type.
bool is_own_type_of(const actor_definition& actor, const auto& report) {
  return may_run_on(actor, report.name) && std::ranges::count(report.own_types, actor.type) > 0;
}

} // namespace troupe::metadata
