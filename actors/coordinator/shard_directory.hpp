// Where the shards of one internal topic are. Its shard host writes it, any thread reads it, and it outlives restarts
// of the host.
#pragma once

#include "runtime/metadata/image.hpp"
#include <troupe/error.hpp>

#include <functional>
#include <map>
#include <mutex>
#include <shared_mutex>
#include <string_view>
#include <vector>

#include <caf/all.hpp>

namespace troupe {

/// To a shard host: a client needs the topic, which does not exist yet.
struct shard_topic_wanted {};

class shard_directory {
public:
  /// Moves `request` to the shard of `key`. A shard that stops in good order handles it first. Errors, which leave
  /// `request` as it is: not_coordinator, coordinator_loading (the shard is restarting).
  template <class Request>
  errc send(std::string_view key, Request& request) const {
    return with_shard(key, [&](const caf::actor& shard) { caf::anon_send(shard, std::move(request)); });
  }
  /// The node that coordinates `key`, or metadata::no_leader. Has the topic created if it is missing.
  node_id coordinator_of(std::string_view key) const;
  /// The shards on this node; null for one that is restarting.
  std::vector<caf::actor> shards() const;

private:
  friend class shard_host;

  struct entries {
    caf::actor host;
    metadata::topic_ptr topic;
    std::map<std::int32_t, caf::actor> shards;
  };

  errc with_shard(std::string_view key, const std::function<void(const caf::actor&)>& use) const;
  std::int32_t partition_of(std::string_view key) const;
  template <class Change>
  void edit(Change change) {
    const std::unique_lock lock{mutex_};
    change(entries_);
  }

  mutable std::shared_mutex mutex_;
  entries entries_;
};

using shard_directory_ptr = std::shared_ptr<shard_directory>;

} // namespace troupe

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::shard_topic_wanted)
