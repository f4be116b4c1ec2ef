#include "actors/operations/tier/attached_offsets.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/link_admin.hpp"
#include "actors/operations/tier/backup.hpp"
#include "actors/operations/tier/leader_writes.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/tier/object_requests.hpp"
#include <nlohmann/json.hpp>

namespace troupe::operations {

namespace {

using offsets_by_group = std::map<std::string, client::offset_map>;

std::string saved_offset_name(const std::string& group, const client::named_partition& input) {
  return partition_label(input.topic, static_cast<std::size_t>(input.partition.value())) + '/' + group;
}

/// Except those of actors, which must match their state, and those of mirrors, where a commit would stop their link.
result<offsets_by_group> read_group_offsets(admin_client& admin) {
  auto actors = admin_requests::list_actors(admin);
  auto linked = actors.and_then([&](const auto&) { return admin_requests::describe_links(admin); });
  auto groups = linked.and_then([&](const auto&) { return admin.list_groups(); });
  if (!groups)
    return fail(std::move(groups));
  std::set<std::string> mirrors;
  for (const auto& one : linked->topics)
    if (static_cast<metadata::mirror_state>(one.state) != metadata::mirror_state::promoted)
      mirrors.insert(one.name);
  offsets_by_group all;
  for (const auto& [name, state, protocol, type] : *groups) {
    if (actors->contains(name) || protocol == "share")
      continue;
    auto offsets = fetch_group_commits(admin, name, false);
    if (!offsets)
      return fail(std::move(offsets));
    std::erase_if(*offsets, [&](const auto& one) { return mirrors.contains(one.first.topic); });
    all[name] = std::move(*offsets);
  }
  return all;
}

/// Both histories have the records that the partition's state lists, and those that the group had read before.
result<client::offset_map> offsets_to_lower(admin_client& admin, const live_store& cluster, const nlohmann::json& saved,
                                            const std::string& group, const client::offset_map& offsets) {
  client::offset_map lowered;
  std::map<std::string, result<admin_client::partition_offsets>> starts;
  for (const auto& [input, position] : offsets) {
    auto topic = std::ranges::find(cluster.topics, input.topic, &live_topic::name);
    if (topic == cluster.topics.end() || input.partition.value() >= std::ssize(topic->partitions))
      continue;
    auto highest = topic->partitions[static_cast<std::size_t>(input.partition.value())].state.end;
    if (auto had = saved.find(saved_offset_name(group, input)); had != saved.end() && had->is_number_integer())
      highest = std::max(highest, offset{had->get<std::int64_t>()});
    if (position.next <= highest)
      continue;
    if (!starts.contains(input.topic))
      starts.emplace(input.topic, admin.list_offsets(input.topic, admin_client::earliest));
    auto& listed = starts.at(input.topic);
    if (!listed)
      return fail(std::move(listed));
    lowered[input] = {std::max(highest, (*listed)[input.partition]), no_leader_epoch, position.metadata};
  }
  return lowered;
}

} // namespace

result<void> save_group_offsets(const upkeep& run, const live_store& cluster, progress_sink& shown) {
  objects::blocking_store calls{*run.store.objects};
  const auto key = tier::saved_offsets_key(cluster.cluster_id, cluster.generation);
  if (auto earlier = calls.get(key); earlier || earlier.error() != errc::not_found)
    return earlier.transform([](const auto&) {});
  auto saved = nlohmann::json::object();
  // This is no reason to stop, since a coordinator may be unable to load until the cluster is attached.
  const auto groups = read_group_offsets(run.admin);
  if (!groups)
    shown.warn("cannot read the current group offsets, so groups may read records again, but will skip none: "
               + sentence_of(groups.error()));
  for (const auto& [group, offsets] : groups.value_or(offsets_by_group{}))
    for (const auto& [input, position] : offsets)
      saved[saved_offset_name(group, input)] = position.next.value();
  return write_objects(run,
                       {{key, bytes::copy_of(saved.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace))}});
}

result<std::size_t> rewind_group_offsets(const upkeep& run, const live_store& cluster) {
  objects::blocking_store calls{*run.store.objects};
  const auto key = tier::saved_offsets_key(cluster.cluster_id, cluster.generation);
  auto content = calls.get(key);
  if (!content && content.error() == errc::not_found)
    return 0;
  auto groups = content.and_then([&](const auto&) { return read_group_offsets(run.admin); });
  if (!groups)
    return fail(std::move(groups));
  const auto saved = nlohmann::json::parse(content->view(), nullptr, false);
  std::size_t count = 0;
  for (const auto& [group, offsets] : *groups) {
    auto lowered = offsets_to_lower(run.admin, cluster, saved, group, offsets);
    if (!lowered)
      return fail(std::move(lowered));
    if (auto stored = lowered->empty() ? result<void>{} : store_group_commits(run.admin, group, *lowered); !stored)
      return fail(stored.error().code, "group '" + group
                                           + "' is ahead of the records, and would skip new ones; stop its members: "
                                           + sentence_of(stored.error()));
    count += lowered->size();
  }
  return remove_objects(run, {&key, 1}).transform([count] { return count; });
}

} // namespace troupe::operations
