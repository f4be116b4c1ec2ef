#include "runtime/mirror/report/overview.hpp"

#include <algorithm>

namespace troupe::mirror {

overview merge(const std::map<std::int32_t, wire::describe_links_response>& by_broker) {
  if (by_broker.empty())
    return {};
  const auto& newest =
      std::ranges::max_element(by_broker, {}, [](const auto& entry) { return entry.second.metadata_version; })->second;
  overview all{newest.links, newest.topics};
  std::map<topic_id, wire::described_mirror*> by_id;
  for (auto& topic : all.topics)
    by_id[topic.topic_id] = &topic;
  for (const auto& [broker, response] : by_broker) {
    for (const auto& link : response.links)
      if (auto known = std::ranges::find(all.links, link.name, &wire::described_link::name);
          known != all.links.end() && known->coordinator_id == broker)
        known->sync = link.sync;
    for (const auto& topic : response.topics) {
      auto known = by_id.find(topic.topic_id);
      if (known == by_id.end())
        continue;
      auto& partitions = known->second->partitions;
      for (std::size_t i = 0; i < std::min(partitions.size(), topic.partitions.size()); ++i)
        if (partitions[i].leader_id == broker)
          partitions[i].report = topic.partitions[i].report;
    }
  }
  return all;
}

} // namespace troupe::mirror
