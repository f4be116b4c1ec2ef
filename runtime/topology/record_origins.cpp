#include "runtime/topology/record_origins.hpp"

#include <algorithm>

namespace troupe::topology {

std::set<std::string> origins_of(std::vector<std::string> topics,
                                 const std::map<std::string, metadata::actor_definition>& actors) {
  std::set<std::string> found;
  while (!topics.empty()) {
    const auto topic = std::move(topics.back());
    topics.pop_back();
    if (!found.insert("topic " + topic).second)
      continue;
    for (const auto& [name, actor] : actors) {
      if (!std::ranges::contains(actor.outputs, topic))
        continue;
      topics.append_range(actor.inputs);
      if (actor.inputs.empty())
        found.insert("actor " + actor.name);
    }
  }
  return found;
}

std::set<std::string> destinations_of(const std::string& actor,
                                      const std::map<std::string, metadata::actor_definition>& actors) {
  std::set<std::string> found;
  for (std::vector unvisited{&actors.at(actor)}; !unvisited.empty();) {
    const auto& reached = *unvisited.back();
    unvisited.pop_back();
    found.insert("actor " + reached.name);
    if (reached.outputs.empty())
      found.insert("sink " + reached.type);
    for (const auto& topic : reached.outputs) {
      if (!found.insert("topic " + topic).second)
        continue;
      for (const auto& [name, reader] : actors)
        if (std::ranges::contains(reader.inputs, topic))
          unvisited.push_back(&reader);
    }
  }
  return found;
}

bool is_type_of_sink(const std::string& destination) { return destination.starts_with("sink "); }

} // namespace troupe::topology
