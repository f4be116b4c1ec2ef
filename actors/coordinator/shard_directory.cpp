#include "actors/coordinator/shard_directory.hpp"

#include "runtime/coordinator/shard.hpp"

namespace troupe {

std::int32_t shard_directory::partition_of(std::string_view key) const {
  return coordinator::partition_of(key, static_cast<std::int32_t>(entries_.topic->partitions.size()));
}

errc shard_directory::with_shard(std::string_view key, const std::function<void(const caf::actor&)>& use) const {
  const std::shared_lock lock{mutex_};
  auto found = entries_.topic ? entries_.shards.find(partition_of(key)) : entries_.shards.end();
  if (found == entries_.shards.end())
    return errc::not_coordinator;
  if (!found->second)
    return errc::coordinator_loading;
  use(found->second);
  return errc::none;
}

node_id shard_directory::coordinator_of(std::string_view key) const {
  const std::shared_lock lock{mutex_};
  if (entries_.topic)
    return entries_.topic->partitions[static_cast<std::size_t>(partition_of(key))].leader;
  caf::anon_send(entries_.host, shard_topic_wanted{});
  return metadata::no_leader;
}

std::vector<caf::actor> shard_directory::shards() const {
  const std::shared_lock lock{mutex_};
  std::vector<caf::actor> all;
  if (!entries_.host)
    all.emplace_back(); // the host is restarting, so its shards are unknown
  for (const auto& [partition, shard] : entries_.shards)
    all.push_back(shard);
  return all;
}

} // namespace troupe
