// A share consumer: heartbeats to the coordinator, and a session with each leader of its partitions. Pure.
#pragma once

#include "runtime/client/share/share_session.hpp"

#include <span>

namespace troupe::client {

/// Call advance() after each input, and at due_at_ms().
class share_core {
public:
  /// `options` have passed check().
  share_core(share_options options, std::uint64_t seed);
  share_core(const share_core&) = delete;
  share_core& operator=(const share_core&) = delete;

  const share_options& options() const { return member_.options; }

  void on_image(metadata::image_ptr image);
  /// Fetches until some records are acquired; 0 cancels that.
  void acquire(std::int32_t max_records);
  /// See acquire_records::total_after and the members that follow it.
  void acquire_in_total(std::int32_t max_records, std::uint64_t last_received,
                        retry_order order = retry_order::by_partition,
                        std::optional<timestamp_ms> skips_spent_since = {});
  void acknowledge(std::span<const acknowledgement> all);
  void on_response(std::optional<node_id> broker, const result<share_member_response>& response, std::int64_t now_ms);
  void stop(error why) { member_.stop(std::move(why)); }
  void close(std::int64_t deadline_ms, bool undoes_deliveries = false);

  share_effects advance(std::int64_t now_ms);
  std::optional<std::int64_t> due_at_ms(std::int64_t now_ms) const;
  /// No fetch or acknowledgement is in flight.
  bool is_drained() const;
  /// Nothing unless the coordinator may still list this member.
  std::optional<wire::share_group_heartbeat_request> leave_request() const;

private:
  void send_heartbeat(wire::share_group_heartbeat_request request);
  error on_heartbeat(const wire::share_group_heartbeat_response& response, std::int64_t now_ms);
  void route_partitions();
  bool must_ask_for_new(node_id broker, std::int64_t now_ms) const;
  void fetch_in_turn(std::int64_t now_ms);
  void leave(std::int64_t now_ms);

  share_member member_;
  share_retries heartbeats_{member_};
  bool has_fixed_id_ = !member_.options.member_id.empty();
  std::set<std::string> topics_;
  std::vector<wire::consumer_group_heartbeat_request::owned_topic> assigned_;
  std::map<node_id, share_session> sessions_;
  std::int32_t epoch_ = 0;
  std::int64_t heartbeat_at_ms_ = INT64_MIN;
  std::optional<std::int64_t> close_by_ms_;
  int leave_attempts_left_ = 0;
  bool is_leaving_ = false;

  bool takes_turns_ = false;
  node_id turn_{-1};                      ///< the broker of the latest fetch
  std::int64_t turn_ends_ms_ = INT64_MIN; ///< unless it responds earlier
  std::int64_t quick_turns_ = 0;          ///< fetches that do not wait, because another broker may have more records
  std::int64_t may_stay_until_ms_ = INT64_MIN;
  std::uint64_t delivery_at_turn_ = 0;
  std::set<node_id> asked_for_new_; ///< with retry_order::new_first, since the last record
};

} // namespace troupe::client
