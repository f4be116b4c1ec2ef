// A share session with one broker, and the records that it has locked. Pure.
//
//     closed -> open     a ShareFetch with epoch 0 succeeds
//     any    -> stale    a request fails as a whole: the broker may or may not keep the session and its locks
//     stale  -> closed   a ShareAcknowledge with epoch -1 gets any response; it releases those locks
//     open   -> closed   the same request, when the consumer closes
//
// One lost lock makes a broker refuse all acknowledgements for its partition. The locks of one fetch are lost together,
// so after a refusal the acknowledgements are repeated separately for each fetch.
#pragma once

#include "runtime/client/share/share_retries.hpp"

#include <deque>
#include <map>
#include <set>

namespace troupe::client {

class share_session {
public:
  /// `is_stale`: an earlier consumer with this member id may have left a session behind.
  share_session(share_member& member, bool is_stale);

  void set_partitions(std::set<topic_partition> assigned) {
    has_sent_assignment_ &= assigned == assigned_;
    assigned_ = std::move(assigned);
  }
  /// Marks the locks as lost in the partitions that `broker`, this session's, no longer leads.
  void follow_leaders(node_id broker);
  /// False if the session does not hold the record.
  bool acknowledge(const acknowledgement& one);

  bool has_partitions() const { return !assigned_.empty(); }
  bool can_fetch(std::int64_t now_ms) const {
    return member_.wants_records() && has_partitions() && retries_->is_free(now_ms);
  }
  /// Without `fetch_wait_ms`, it does not fetch.
  std::optional<share_member_request> next_request(std::int64_t now_ms, std::optional<std::int32_t> fetch_wait_ms);
  std::optional<share_member_request> next_request(std::int64_t now_ms) {
    return next_request(now_ms, member_.options.fetch_max_wait_ms);
  }
  void on_response(const result<share_member_response>& response, std::int64_t now_ms);
  std::optional<std::int64_t> due_at_ms(std::int64_t now_ms) const;

  bool is_in_flight() const { return retries_->is_in_flight(); }
  /// When the request in flight was sent.
  std::int64_t sent_ms() const { return sent_ms_; }
  bool has_unconfirmed() const { return is_acknowledging_ || !finished_.empty() || !repeats_.empty(); }

private:
  /// The locks that one fetch has acquired in one partition.
  struct lease {
    std::uint64_t number = 0;
    std::int64_t expires_ms = 0;      ///< unless it is renewed
    std::atomic<bool> is_lost{false}; ///< shared with the acquired_records
  };
  struct held_record {
    topic_partition where;
    std::int64_t at = 0;
    std::shared_ptr<lease> locks;
  };
  struct pending_range {
    std::int64_t last = 0;
    acknowledge_type type = acknowledge_type::accept;
    std::shared_ptr<lease> locks;
    std::string error{};
  };
  /// By partition and first offset.
  using range_map = std::map<topic_partition, std::map<std::int64_t, pending_range>>;

  static void add(range_map& to, const topic_partition& where, std::int64_t first, pending_range range);
  template <class Request>
  Request request_with(range_map ranges);
  wire::share_fetch_request fetch_request(std::int32_t wait_ms);
  wire::share_acknowledge_request renew_request(std::int64_t now_ms);

  /// Returns the error to back off for.
  error on_fetched(const wire::share_fetch_response& response, std::int64_t now_ms);
  void take_records(const topic_partition& where, const wire::share_fetched_partition& fetched, std::int64_t now_ms);
  void drop_redelivered(const topic_partition& where, const wire::acquired_range& range);
  void set_lock_duration(std::int32_t lock_ms);
  void on_acknowledged(const topic_partition& where, std::int16_t code, const std::optional<std::string>& message);
  void note_acknowledged(const error& what);
  error partition_error(const topic_id& topic, std::int32_t partition, std::int16_t code,
                        const std::optional<std::string>& message) const;
  void reset(std::int32_t epoch);

  share_member& member_;
  share_retries retries_;
  std::int32_t epoch_; ///< of the request in flight, or else of the next one
  std::set<topic_partition> assigned_;
  std::set<topic_partition> fetched_;         ///< as the broker knows them
  std::map<std::uint64_t, held_record> held_; ///< by delivery
  range_map finished_;                        ///< acknowledgements to send
  range_map sent_;                            ///< in the request in flight
  std::deque<range_map> repeats_;             ///< each has one lease
  std::set<std::uint64_t> renewals_;
  std::uint64_t last_lease_ = 0;
  std::int64_t sent_ms_ = 0;
  std::int64_t lock_ms_ = 30'000;
  std::int64_t renew_interval_ms_ = 0;
  std::int64_t renew_at_ms_ = 0;
  bool is_acknowledging_ = false;
  bool has_sent_assignment_ = false; ///< later fetches name only the partitions that they acknowledge
};

} // namespace troupe::client
