#include "actors/operations/actor/repeats.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/operations/actor_traits.hpp"
#include "runtime/topology/kept_rows.hpp"
#include "runtime/worker/progress/actor_graph.hpp"

#include <format>

namespace troupe::operations {

namespace {

std::string overwrite_warning(const std::string& place) {
  return place + ", so a replayed record overwrites any later one of its key";
}

std::optional<std::string> compaction_warning(admin_client& admin, const std::string& topic) {
  const auto is_compacted = is_compacted_topic(admin, topic);
  if (!is_compacted && is_compacted.error() != errc::not_found
      && is_compacted.error() != errc::unknown_topic_or_partition)
    return "if topic '" + topic
           + "' is compacted, a replayed record overwrites any later one of its key; its configs cannot be read: "
           + is_compacted.error().detail;
  if (is_compacted.value_or(false))
    return overwrite_warning("topic '" + topic + "' is compacted");
  return std::nullopt;
}

} // namespace

result<std::vector<repeat_receiver>> receivers_of(admin_client& admin, const std::string& name) {
  return admin_requests::list_actors(admin).transform([&](const admin_requests::actors_by_name& actors) {
    worker::actor_graph graph;
    for (const auto& [other, actor] : actors)
      graph.add({.name = other, .inputs = actor.inputs, .outputs = actor.outputs, .tables = actor.tables});
    std::vector<repeat_receiver> receivers;
    for (const auto* one : graph.downstream_of(name))
      receivers.push_back({one->name, actors.at(one->name).type});
    if (!graph.outputs_in_cycle(name).empty())
      receivers.push_back({name, actors.at(name).type});
    return receivers;
  });
}

result<bool> is_compacted_topic(admin_client& admin, const std::string& topic) {
  return admin.describe_configs({.name = topic}).transform([](const auto& configs) {
    return std::ranges::any_of(configs, [](const auto& one) {
      return one.name == "cleanup.policy" && one.value.value_or("").find("compact") != std::string::npos;
    });
  });
}

std::vector<std::string> letter_overwrite_warnings(admin_client& admin, const std::string& name) {
  const auto listed = admin_requests::list_actors(admin);
  if (!listed)
    return {"it is unknown whether the records overwrite later ones: " + listed.error().detail};
  const auto& actors = *listed;
  std::set<std::string> found;
  std::set<std::string> reached{name};
  for (std::vector unvisited{name}; !unvisited.empty();) {
    const auto actor = actors.find(unvisited.back());
    unvisited.pop_back();
    if (actor == actors.end())
      continue;
    const auto traits = read_traits(admin, actor->second);
    if (topology::writes_rows(traits))
      found.insert(overwrite_warning("actor '" + actor->first + "' keeps one row for each key"));
    if (!topology::passes_records_on(traits))
      continue;
    for (const auto& output : actor->second.outputs) {
      if (auto warning = compaction_warning(admin, output))
        found.insert(std::move(*warning));
      for (const auto& [other, reader] : actors) {
        if (std::ranges::contains(reader.tables, output))
          found.insert(overwrite_warning(std::format("actor '{}' reads topic '{}' as a table", other, output)));
        if (std::ranges::contains(reader.inputs, output) && reached.insert(other).second)
          unvisited.push_back(other);
      }
    }
  }
  return {found.begin(), found.end()};
}

std::vector<std::string> job_overwrite_warnings(admin_client& admin, const std::set<std::string>& topics) {
  std::vector<std::string> warnings;
  for (const auto& topic : topics)
    if (auto warning = compaction_warning(admin, topic))
      warnings.push_back(std::move(*warning));
  return warnings;
}

} // namespace troupe::operations
