#include "actors/operations/election_preview.hpp"

#include "runtime/metadata/best_log.hpp"

#include <algorithm>

namespace troupe::operations {

namespace {

election_preview preview_unclean(const std::string& topic, const admin_client::partition_info& state,
                                 const replica_logs& logs) {
  auto rank_of = [](const storage::log_outline& log) { return metadata::log_rank{log.last_epoch(), log.end}; };
  election_preview preview{topic, state.partition};
  const storage::log_outline* best = nullptr;
  for (auto broker : state.replicas) {
    auto found = logs.find({topic, state.partition, broker});
    preview.replicas.push_back({broker, found == logs.end() ? std::nullopt : std::optional{found->second}});
    if (found != logs.end() && (!best || rank_of(found->second).beats(rank_of(*best)))) {
      best = &found->second;
      preview.leader = broker;
    }
  }
  for (auto& one : preview.replicas)
    if (best)
      one.loses_from = one.log ? std::max(one.log->start, shared_end(*one.log, *best)) : best->end;
  return preview;
}

} // namespace

result<std::vector<election_preview>>
preview_elections(admin_client& admin, const admin_client::partitions_by_topic& partitions, bool is_unclean) {
  auto topics = admin.list_topics();
  if (!topics)
    return fail(std::move(topics));
  const auto logs = is_unclean ? describe_replica_logs(admin, partitions) : replica_logs{};
  std::vector<election_preview> all;
  for (const auto& topic : *topics)
    for (const auto& one : topic.partitions) {
      if (!partitions.contains(topic.name) || std::ranges::count(partitions.at(topic.name), one.partition) == 0
          || one.replicas.empty())
        continue;
      auto first = one.replicas.front();
      if (is_unclean && one.leader < 0)
        all.push_back(preview_unclean(topic.name, one, logs));
      else if (!is_unclean && one.leader != first)
        all.push_back(
            {topic.name, one.partition, one.leader >= 0 && std::ranges::count(one.in_sync, first) > 0 ? first : -1});
    }
  return all;
}

} // namespace troupe::operations
