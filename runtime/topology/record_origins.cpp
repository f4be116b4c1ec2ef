#include "runtime/topology/record_origins.hpp"

#include <algorithm>

namespace troupe::topology {

std::set<std::string> origins_of(std::vector<std::string> topics,
                                 const std::map<std::string, metadata::actor_definition>& actors) {
  std::set<std::string> found;
  while (!topics.empty()) {
    const auto [topic, is_new] = found.insert(std::move(topics.back()));
    topics.pop_back();
    for (const auto& [name, actor] : actors)
      if (is_new && std::ranges::contains(actor.outputs, *topic))
        topics.append_range(actor.inputs);
  }
  return found;
}

} // namespace troupe::topology
