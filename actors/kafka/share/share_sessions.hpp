// The share sessions of one broker: which partitions a member fetches from, and where it may hold records. A session
// ends with the connection that opened it. Thread-safe.
#pragma once

#include "actors/interface/share_messages.hpp"
#include "runtime/metrics/instruments.hpp"

#include <map>
#include <mutex>
#include <set>

namespace troupe::kafka {

constexpr std::int32_t opening_share_epoch = 0;
constexpr std::int32_t closing_share_epoch = -1;
/// A session keeps the partitions that the broker does not know, since its client may have newer metadata.
constexpr std::ptrdiff_t unknown_share_partitions_max = 20'000;

class share_sessions : public std::enable_shared_from_this<share_sessions> {
public:
  struct step {
    std::string group;
    std::string member;
    std::int32_t epoch = 0;
    std::vector<topic_partition> added = {};
    std::vector<topic_partition> forgotten = {};
    std::function<bool(const topic_partition&)> exists = {};
  };
  enum class usage : std::uint8_t { added, fetched, forgotten };
  using partition_map = std::map<topic_partition, usage>;

  share_sessions(share_actor manager, std::size_t sessions_max, std::shared_ptr<metrics::gauge> count)
      : manager_(std::move(manager)), sessions_max_(sessions_max), count_(std::move(count)) {}

  const share_actor& manager() const { return manager_; }

  /// Opens, continues or closes a session, and returns its partitions. After closing, the caller releases the records.
  /// Errors: share_session_not_found, invalid_share_session_epoch, share_session_limit_reached, invalid_request.
  result<partition_map> advance(const step& asked, const share_client& connection);
  /// Takes a step that changes no partition. False, without effect, unless `connection` opened the session and the
  /// epoch is its next.
  bool advance_epoch(const step& asked, const share_client& connection);

private:
  using session_key = std::pair<std::string, std::string>; ///< group and member
  struct entry {
    caf::actor_id connection = 0;
    std::int32_t next_epoch = opening_share_epoch;
    partition_map partitions;
  };

  void watch(const share_client& connection);
  void disconnect(caf::actor_id connection);

  share_actor manager_;
  std::size_t sessions_max_;
  std::shared_ptr<metrics::gauge> count_;
  std::mutex mutex_;
  std::map<session_key, entry> sessions_;
  std::set<caf::actor_id> watched_;
};

} // namespace troupe::kafka
