#include "actors/kafka/share/share_sessions.hpp"

namespace troupe::kafka {

namespace {

std::int32_t share_epoch_after(std::int32_t epoch) { return epoch == INT32_MAX ? 1 : epoch + 1; }

result<share_sessions::partition_map> after_step(share_sessions::partition_map partitions,
                                                 const share_sessions::step& asked) {
  using usage = share_sessions::usage;
  // A member keeps its locks on the partitions that it forgets, and when it replaces its session.
  for (auto& [partition, use] : partitions)
    use = asked.epoch == opening_share_epoch || use == usage::forgotten ? usage::forgotten : usage::fetched;
  for (const auto& partition : asked.added)
    if (auto& use = partitions[partition]; use == usage::forgotten)
      use = usage::added;
  for (const auto& partition : asked.forgotten)
    partitions[partition] = usage::forgotten;
  auto is_unknown = [&](const auto& one) { return !asked.exists(one.first); };
  std::erase_if(partitions, [&](const auto& one) { return one.second == usage::forgotten && is_unknown(one); });
  if (!asked.added.empty() && std::ranges::count_if(partitions, is_unknown) > unknown_share_partitions_max)
    return fail(errc::invalid_request, "a share session can have at most "
                                           + std::to_string(unknown_share_partitions_max) + " unknown partitions");
  return partitions;
}

} // namespace

result<share_sessions::partition_map> share_sessions::advance(const step& asked, const share_client& connection) {
  auto opens = asked.epoch == opening_share_epoch;
  if (opens)
    watch(connection);
  const session_key key{asked.group, asked.member};
  const std::lock_guard lock{mutex_};
  if (!sessions_.contains(key) && (!opens || sessions_.size() >= sessions_max_))
    return fail(opens ? errc::share_session_limit_reached : errc::share_session_not_found);
  const auto found = sessions_.find(key);
  if (!opens && asked.epoch != closing_share_epoch && asked.epoch != found->second.next_epoch)
    return fail(errc::invalid_share_session_epoch,
                "got " + std::to_string(asked.epoch) + ", expected " + std::to_string(found->second.next_epoch));
  auto partitions = after_step(found == sessions_.end() ? partition_map{} : found->second.partitions, asked);
  if (!partitions)
    return partitions;
  auto& known = sessions_[key];
  known.partitions = *partitions;
  known.next_epoch = share_epoch_after(asked.epoch);
  if (opens)
    known.connection = connection.id();
  if (asked.epoch == closing_share_epoch)
    sessions_.erase(key);
  count_->set(std::ssize(sessions_));
  return partitions;
}

bool share_sessions::advance_epoch(const step& asked, const share_client& connection) {
  const std::lock_guard lock{mutex_};
  auto found = sessions_.find({asked.group, asked.member});
  if (found == sessions_.end() || found->second.connection != connection.id()
      || found->second.next_epoch != asked.epoch)
    return false;
  found->second.next_epoch = share_epoch_after(asked.epoch);
  return true;
}

void share_sessions::watch(const share_client& connection) {
  if (const std::lock_guard lock{mutex_}; !watched_.insert(connection.id()).second)
    return;
  connection->attach_functor([self = shared_from_this(), id = connection.id()] { self->disconnect(id); });
}

void share_sessions::disconnect(caf::actor_id connection) {
  const std::lock_guard lock{mutex_};
  watched_.erase(connection);
  std::erase_if(sessions_, [&](const auto& one) {
    const auto& [key, known] = one;
    if (known.connection == connection)
      for (const auto& [partition, use] : known.partitions)
        caf::anon_send(manager_,
                       share_request{{key.first, partition}, {.member = key.second, .closes = true}, nullptr});
    return known.connection == connection;
  });
  count_->set(std::ssize(sessions_));
}

} // namespace troupe::kafka
