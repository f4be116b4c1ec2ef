#include "actors/operations/queue_readers.hpp"

#include "actors/admin_client/actor_admin.hpp"

namespace troupe::operations {

namespace {

result<bool> group_reads(admin_client& admin, const admin_client::group_listing& group,
                         const std::set<std::string>& topics) {
  auto has_topic = [&](const auto& by_topic) {
    return std::ranges::any_of(topics, [&](const auto& topic) { return by_topic.contains(topic); });
  };
  if (group.is_share())
    return admin.share_offsets(group.name).transform(has_topic);
  auto has_offsets = admin.committed_offsets(group.name).transform(has_topic);
  if (!has_offsets || *has_offsets)
    return has_offsets;
  return admin.describe_group(group.name).transform([&](const auto& info) {
    return std::ranges::any_of(info.members, [&](const auto& member) { return has_topic(member.assignment); });
  });
}

} // namespace

result<std::set<std::string>> other_readers(admin_client& admin, const std::string& queue,
                                            const std::set<std::string>& topics) {
  std::set<std::string> readers;
  if (topics.empty())
    return readers;
  auto groups = admin.list_groups();
  if (!groups)
    return fail(std::move(groups));
  const auto actors = admin_requests::list_actors(admin).value_or(admin_requests::actors_by_name{});
  for (const auto& group : *groups) {
    if (group.name == queue || actors.contains(group.name))
      continue;
    auto reads = group_reads(admin, group, topics);
    if (!reads && reads.error() != errc::permission_denied && reads.error() != errc::not_found)
      return fail(std::move(reads));
    if (reads.value_or(false))
      readers.insert(group.name);
  }
  return readers;
}

} // namespace troupe::operations
