#include "runtime/worker/progress/actor_graph.hpp"

#include <algorithm>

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

bool actor_graph::feeds_windows(const std::string& name) const {
  const auto found = actors_.find(name);
  return found != actors_.end() && !found->second.is_queue && !found->second.is_aggregate
         && std::ranges::any_of(downstream_of(name), &actor::windows_by_timestamp);
}

std::vector<std::string> actor_graph::outputs_in_cycle(const std::string& name) const {
  const auto found = actors_.find(name);
  if (found == actors_.end())
    return {};
  auto readers = upstream_of(name);
  readers.push_back(&found->second);
  auto topics = found->second.outputs;
  std::erase_if(topics, [&](const std::string& topic) {
    return std::ranges::none_of(readers, [&](const actor* one) { return std::ranges::count(one->inputs, topic) > 0; });
  });
  return topics;
}

bool actor_graph::reads_in_order(const std::string& name, const partition_counts& partitions_of) const {
  order_verdicts known;
  return actors_.contains(name) && reads_in_order(actors_.at(name), partitions_of, known);
}

bool actor_graph::is_interleaved(const std::string& topic, const partition_counts& partitions_of) const {
  if (writers_.count(topic) != 1)
    return writers_.contains(topic);
  const auto& writer = actors_.at(writers_.find(topic)->second);
  // A delay is in the order of its new timestamps, but not of the times in its records' values.
  const auto has_delay = writer.is_delay || std::ranges::any_of(upstream_of(writer.name), &actor::is_delay);
  order_verdicts known;
  return has_delay || !writes_in_order(writer, partitions_of, known);
}

bool actor_graph::reads_in_order(const actor& reader, const partition_counts& partitions_of,
                                 order_verdicts& known) const {
  if (const auto [verdict, is_new] = known.try_emplace(reader.name, false); !is_new)
    return verdict->second;
  for (const auto& topic : reader.inputs) {
    const auto writers = writers_.count(topic);
    if (writers == 0)
      continue;
    const auto may_be_overtaken = reader.inputs.size() > 1 && !reader.waits_for_upstream;
    if (writers > 1 || may_be_overtaken)
      return false;
    if (!writes_in_order(actors_.at(writers_.find(topic)->second), partitions_of, known))
      return false;
  }
  known[reader.name] = true;
  return true;
}

bool actor_graph::writes_in_order(const actor& writer, const partition_counts& partitions_of,
                                  order_verdicts& known) const {
  if (writer.is_delay)
    return true;
  // A source sends its files in turn.
  if (writer.inputs.empty() || writer.is_queue || writer.sends_as_calls_end)
    return false;
  const auto has_one_partition = writer.inputs.size() == 1 && partitions_of(writer.inputs.front()) == 1;
  const auto merges_all = writer.is_singleton && writer.waits_for_upstream;
  return (has_one_partition || merges_all) && reads_in_order(writer, partitions_of, known);
}

} // namespace troupe::worker
