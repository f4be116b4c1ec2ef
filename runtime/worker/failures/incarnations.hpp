// Which dead letters are an actor's, although other actors have had its name before. Pure.
//
// The controller gives each definition that may have dead letters a random incarnation. The actor's letters and its
// commits carry it. A letter is the actor's if its incarnation is that of the definition, or is in one of the commits.
// So the letters go wherever the offsets go: to a new name, to a restored cluster, and across a link.
#pragma once

#include "runtime/worker/commit/input_mark.hpp"

namespace troupe::worker {

/// Follows `troupe.group` in a letter. It is left out for unrecorded_incarnation.
constexpr std::string_view incarnation_header = "troupe.incarnation";
/// Of all actors that got their dead-letter topic before metadata.version 16, and of cluster::run().
constexpr std::int64_t unrecorded_incarnation = 0;

/// Call it when an instance of that incarnation has loaded the mark of an input.
void add_incarnation(input_mark& mark, std::int64_t current);

/// Those whose letters belong to an actor with this incarnation, these inputs and these commits.
std::set<std::int64_t> incarnations_of(std::int64_t current, const std::vector<std::string>& inputs,
                                       const client::offset_map& commits);

} // namespace troupe::worker
