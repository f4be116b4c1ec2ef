#include "actors/admin_client/start_point.hpp"

#include <algorithm>

namespace troupe::admin_requests {

result<offsets_by_partition> resolve_start(admin_client& client, const admin_client::topic_info& topic,
                                           const start_point& start, bool read_committed) {
  using enum start_point::kind;
  if (start.where == at_offset) {
    offsets_by_partition same;
    for (auto& partition : topic.partitions)
      same[partition.partition] = offset{start.number};
    return same;
  }
  if (start.where == beginning)
    return client.list_offsets(topic, admin_client::earliest);
  auto ends = client.list_offsets(topic, admin_client::latest, read_committed);
  if (!ends || start.where == end)
    return ends;
  auto found = client.list_offsets(topic, start.where == at_time ? timestamp_ms{start.number} : admin_client::earliest);
  if (!found)
    return found;
  for (auto& [partition, first] : *found) {
    if (start.where == before_end)
      first = std::max(first, (*ends)[partition] - start.number);
    else if (first == no_offset)
      first = (*ends)[partition];
  }
  return found;
}

result<admin_client::group_info> check_without_members(admin_client& admin, const std::string& group) {
  auto found = admin.describe_group(group);
  if (found && !found->members.empty())
    return fail(errc::group_not_empty, "group '" + group + "' has " + std::to_string(found->members.size())
                                           + (found->members.size() == 1 ? " member: stop it" : " members: stop them")
                                           + " first, or pause the group's actor");
  return found;
}

result<offsets_by_partition> new_offsets(admin_client& client, const admin_client::topic_info& topic,
                                         const start_point& where) {
  auto wanted = resolve_start(client, topic, where);
  if (!wanted || where.where != start_point::kind::at_offset)
    return wanted;
  return within_logs(client, topic, std::move(*wanted));
}

result<offsets_by_partition> within_logs(admin_client& client, const admin_client::topic_info& topic,
                                         offsets_by_partition wanted) {
  auto first = client.list_offsets(topic, admin_client::earliest);
  if (!first)
    return first;
  auto end = client.list_offsets(topic, admin_client::latest);
  if (!end)
    return end;
  for (auto& [partition, at] : wanted) {
    if (!first->contains(partition))
      return fail(errc::not_found, "topic '" + topic.name + "' has no partition " + std::to_string(partition.value()));
    at = std::clamp(at, first->at(partition), end->at(partition));
  }
  return wanted;
}

} // namespace troupe::admin_requests
