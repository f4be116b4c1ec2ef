// Where the last record of each key is kept as a row, so that the order of a key's records matters.
#pragma once

#include "runtime/topology/state.hpp"

#include <functional>
#include <optional>

namespace troupe::topology {

/// Whether it keeps another system in step with its commits, other than files. A repeated record changes that again.
constexpr bool writes_rows(const handler_traits& traits) { return traits.acts_exactly_once && !traits.writes_files; }

/// Whether each output stands for one input, and not for a state that has the newer inputs too.
constexpr bool passes_records_on(const handler_traits& traits) {
  return traits.is_stateless || traits.posts_records || traits.delays_records;
}

/// Where the records of this topic are kept by key, such as "actor billing". They may first pass through other actors.
/// That excludes the topic itself, and the state of its own readers, which a rescale keeps in order.
std::optional<std::string> find_kept_rows(const std::string& topic,
                                          const std::map<std::string, metadata::actor_definition>& actors,
                                          const actor_traits& traits,
                                          const std::function<bool(const std::string& topic)>& is_compacted);

} // namespace troupe::topology
