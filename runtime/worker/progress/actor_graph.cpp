#include "runtime/worker/progress/actor_graph.hpp"

namespace troupe::worker {

namespace {

std::vector<std::string> awaited_topics(const actor_graph::actor& one) {
  auto topics = one.inputs;
  topics.insert(topics.end(), one.tables.begin(), one.tables.end());
  return topics;
}

} // namespace

void actor_graph::add(const actor& one) {
  actors_.emplace(one.name, one);
  for (const auto& topic : awaited_topics(one))
    readers_.emplace(topic, one.name);
  for (const auto& topic : one.outputs)
    writers_.emplace(topic, one.name);
}

actor_graph::actor_list actor_graph::reachable(const std::string& name, bool is_upstream) const {
  actor_list found;
  if (std::set visited{name}; actors_.contains(name))
    visit(actors_.at(name), is_upstream, visited, found);
  return found;
}

void actor_graph::visit(const actor& from, bool is_upstream, std::set<std::string>& visited, actor_list& found) const {
  for (const auto& topic : is_upstream ? awaited_topics(from) : from.outputs)
    for (auto [link, end] = (is_upstream ? writers_ : readers_).equal_range(topic); link != end; ++link)
      if (const auto& next = actors_.at(link->second); visited.insert(next.name).second) {
        visit(next, is_upstream, visited, found);
        found.push_back(&next);
      }
}

} // namespace troupe::worker
