// The partitions in which one connection has read everything. Until such a partition sends a fetch_wakeup, the
// connection's fetches are served from what it last replied, and fetch sessions leave it out altogether.
#pragma once

#include "actors/interface/session_messages.hpp"
#include "actors/kafka/handlers/fetch_sessions.hpp"
#include "runtime/metadata/image.hpp"

#include <unordered_map>

namespace troupe::kafka {

/// A fetch_wakeup, as every operation of the connection gets it.
struct partition_news {
  topic_partition partition;
  request_tag asker;                        ///< the fetch that asked the partition
  std::optional<request_tag> waiter;        ///< a later fetch that relied on the reply
  std::int32_t session_id = 0;              ///< of `resumed`
  std::optional<session_partition> resumed; ///< that session had left it out
};

class idle_partitions {
public:
  /// Everything in a request that an empty reply depends on.
  struct question {
    const void* partition = nullptr; ///< its actor, which clears the mark before the address can be reused
    std::int64_t from = 0;
    std::int32_t current_epoch = 0;
    std::int32_t last_epoch = 0;
    bool reads_committed = false;

    bool operator==(const question&) const = default;
  };
  struct entry {
    question asked;
    idle_mark mark;
    offset high_watermark;
    offset last_stable;
    offset log_start;
    request_tag waiter;
    std::int32_t session_id = 0;
    std::shared_ptr<session_partition::memory> in_session;
    std::uint64_t watcher = 0; ///< of the fetch that last relied on it
  };
  struct share_entry {
    std::string group;
    idle_mark mark;
  };

  /// Null unless the partition would still give the same empty reply.
  entry* find(const topic_partition& partition, const question& asked);
  void remember(const topic_partition& partition, entry what) { entries_[partition] = std::move(what); }

  /// Whether the share-partition still has nothing to deliver.
  bool is_drained(const topic_partition& partition, const std::string& group) const;
  void remember(const topic_partition& partition, share_entry what) { shares_[partition] = std::move(what); }

  /// The share session that this connection used last.
  struct share_watch {
    std::string group;
    std::string member;
    std::int32_t epoch = 0; ///< of its last request
    std::set<topic_partition> fetched{};
    std::set<topic_partition> awake{}; ///< the others are drained, and will send a wake-up
  };
  /// New metadata resets it, so that routes and ACLs are checked again.
  std::shared_ptr<share_watch> share_session;

  /// For fetch_session_cache::open(). It changes whenever the partitions that were left out need another look.
  std::uint64_t watcher_for(const wire::fetch_request& request);
  void on_view(const metadata::metadata_image& image);
  /// `sessions` may be null.
  partition_news on_wakeup(const fetch_wakeup& wakeup, fetch_session_cache* sessions);

private:
  std::unordered_map<topic_partition, entry> entries_;
  std::unordered_map<topic_partition, share_entry> shares_;
  std::uint64_t watcher_ = 0;
  std::tuple<std::int32_t, std::int8_t, std::string> watched_for_; ///< session id, isolation level and rack
};

} // namespace troupe::kafka
