// Fills the `topics` of a request.
#pragma once

#include <troupe/group_types.hpp>

namespace troupe::client {

/// The entry of a request's `topics` for `name`. Calls must be grouped by name.
template <class Topics>
auto& topic_entry(Topics& topics, const std::string& name) {
  if (topics.empty() || topics.back().name != name)
    topics.emplace_back().name = name;
  return topics.back();
}

/// For OffsetCommit and TxnOffsetCommit.
template <class Topics>
void add_offsets(Topics& topics, const offset_map& offsets) {
  for (auto& [where, at] : offsets)
    topic_entry(topics, where.topic)
        .partitions.push_back({where.partition.value(), at.next.value(), at.last_epoch.value(), at.metadata});
}

} // namespace troupe::client
