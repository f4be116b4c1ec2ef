// Where the last record of each key is kept as a row, so that the order of a key's records and its deletion matter.
#pragma once

#include "runtime/topology/state.hpp"

namespace troupe::topology {

/// Whether it keeps another system in step with its commits, other than files. A repeated record changes that again.
constexpr bool writes_rows(const handler_traits& traits) { return traits.acts_exactly_once && !traits.writes_files; }

/// Whether each output stands for one input, and not for a state that has the newer inputs too.
constexpr bool passes_records_on(const handler_traits& traits) {
  return traits.is_stateless || traits.posts_records || traits.delays_records;
}

/// By topic whose records can become rows: an actor that keeps those in a table or in another system. The records may
/// first pass through other actors. A topic that leads only to one in `compacted` has an empty name.
std::map<std::string, std::string> row_keepers(const std::map<std::string, metadata::actor_definition>& actors,
                                               const actor_traits& traits, const std::set<std::string>& compacted = {});

} // namespace troupe::topology
