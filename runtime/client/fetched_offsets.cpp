#include "runtime/client/fetched_offsets.hpp"

namespace troupe::client {

wire::offset_fetch_request fetch_all_offsets(const std::vector<std::string>& groups, bool require_stable) {
  wire::offset_fetch_request request{groups.front(), std::nullopt, {}, require_stable};
  for (const auto& group : groups)
    request.groups.emplace_back().group_id = group;
  return request;
}

std::vector<fetched_offsets> offsets_in(const wire::offset_fetch_response& response) {
  std::vector<fetched_offsets> groups;
  auto add = [&](const std::string& name, std::int16_t error_code, const auto& topics) {
    auto& group = groups.emplace_back(fetched_offsets{name, error_code});
    for (const auto& topic : topics)
      for (const auto& one : topic.partitions) {
        const named_partition where{topic.name, partition_id{one.partition_index}};
        if (one.error_code != 0)
          group.errors[where] = one.error_code;
        else if (one.committed_offset >= 0)
          group.offsets[where] = {offset{one.committed_offset}, leader_epoch{one.committed_leader_epoch},
                                  one.metadata.value_or("")};
      }
  };
  if (response.groups.empty())
    add("", response.error_code, response.topics);
  for (const auto& group : response.groups)
    add(group.group_id, group.error_code, group.topics);
  return groups;
}

} // namespace troupe::client
