// A member's commits and lookups of committed offsets. Those that wait are merged into one request of each kind, and
// one is in flight at a time, so that commits take effect in order. A lookup waits for the commits before it. Pure.
#pragma once

#include "runtime/client/group/membership.hpp"

#include <deque>
#include <utility>

namespace troupe::client {

class offset_queue {
public:
  /// Later versions name topics by id, which a member whose metadata lags does not know.
  static constexpr wire::api_version max_version = 9;
  static constexpr std::size_t waiting_max = 1024; ///< of each kind

  struct outcome {
    std::uint64_t ticket = 0;
    error what{};
    offset_map offsets{}; ///< of a lookup
  };

  explicit offset_queue(membership& member) : member_(member) {}

  /// Each ticket gets one outcome. An empty commit completes with the commits before it.
  std::uint64_t commit(offset_map offsets, std::int64_t deadline_ms);
  std::uint64_t fetch(partition_set partitions, std::int64_t deadline_ms);
  bool can_fetch() const { return fetches_.size() < waiting_max; }
  /// Completes what has timed out, is empty or concerns partitions that the member does not own.
  void prune(std::int64_t now_ms);
  void fail_all(const error& why);

  std::optional<member_request> next_commit();
  std::optional<member_request> next_fetch();
  /// False: back off before the next request.
  bool on_committed(const result<member_response>& response);
  bool on_fetched(const result<member_response>& response);

  std::vector<outcome> take_outcomes() { return std::exchange(outcomes_, {}); }
  std::optional<std::int64_t> due_at_ms() const;

private:
  struct entry {
    std::uint64_t ticket = 0;
    std::int64_t deadline_ms = 0;
    offset_map offsets{};
    partition_set partitions{};
    bool is_sent = false; ///< of a lookup
  };

  std::uint64_t add(std::deque<entry>& to, entry what);
  bool complete(const entry& which, error what);
  bool should_retry(const error& what);

  membership& member_;
  std::deque<entry> commits_;
  std::deque<entry> fetches_;
  std::uint64_t last_ticket_ = 0;
  std::uint64_t committing_ = 0; ///< the last ticket in the request
  error last_error_{errc::timed_out, {}};
  std::vector<outcome> outcomes_;
};

} // namespace troupe::client
