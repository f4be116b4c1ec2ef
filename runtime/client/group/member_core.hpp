// A member of a consumer group. Pure: inputs and the time come in, requests and events come out of advance().
//
// The protocol decides which partitions the member should own. The core gets there one step at a time:
//
//     idle --(owns too much)--> revoking --(acknowledged)--> releasing --(offsets committed)--> idle
//     idle --(a rebalance has ended)--> fetching --(committed offsets known)--> assigning --(acknowledged)--> idle
//     any  --(close)--> closing --(offsets committed)--> leaving --> closed
#pragma once

#include "runtime/client/group/offset_queue.hpp"
#include "runtime/client/request_slot.hpp"

#include <memory>

namespace troupe::client {

class member_core {
public:
  /// For the coordinator. Each must be followed by on_response.
  struct request {
    std::uint64_t id = 0;
    member_request body;
    std::int64_t timeout_ms = 0;
    wire::api_version max_version = INT16_MAX;
    bool is_retry = false;
  };
  struct assigned {
    std::uint64_t id = 0;
    partition_set added;
    offset_map committed;
  };
  struct revoked {
    std::uint64_t id = 0;
    partition_set partitions;
    bool lost = false;
  };
  struct failed {
    error why;
  };
  struct warning {
    std::string text;
  };
  struct closed {
    error what;
  };
  using effect = std::variant<request, assigned, revoked, failed, warning, closed, offset_queue::outcome>;

  /// `seed` must differ among the members of a group.
  member_core(group_options options, std::uint64_t seed);
  member_core(const member_core&) = delete;
  member_core& operator=(const member_core&) = delete;

  void on_image(metadata::image_ptr image);
  void on_response(std::uint64_t id, const result<member_response>& response, std::int64_t now_ms);
  /// Acknowledges `assigned` or `revoked`. Other ids are ignored.
  void acknowledge(std::uint64_t id, offset_map offsets, std::int64_t now_ms);
  /// These return the ticket of the outcome.
  std::uint64_t commit(offset_map offsets, std::int64_t now_ms);
  std::uint64_t fetch(partition_set partitions, std::int64_t now_ms);
  /// No request can be sent any more.
  void disconnect(error why);
  void set_user_data(std::string data);
  void close(offset_map offsets, bool remove_static_member, std::int64_t deadline_ms);

  /// Must follow every input, and be called at due_at_ms().
  std::vector<effect> advance(std::int64_t now_ms);
  std::optional<std::int64_t> due_at_ms(std::int64_t now_ms) const;
  const membership& state() const { return member_; }

private:
  enum class phase : std::uint8_t { idle, revoking, releasing, fetching, assigning, closing, leaving, closed };

  void on_protocol_response(const result<member_response>& response, std::int64_t now_ms);
  void on_outcome(offset_queue::outcome outcome, std::int64_t now_ms);
  void reconcile(std::int64_t now_ms);
  void begin_step(std::int64_t now_ms);
  void announce(offset_map committed, std::int64_t now_ms);
  std::uint64_t await_acknowledgement(phase next, std::int64_t now_ms);
  void run_protocol(std::int64_t now_ms);
  void leave(std::int64_t now_ms);
  void send(request_slot& slot, std::optional<member_request> body);
  void stop(error why);
  std::optional<std::int64_t> session_end_ms() const;

  membership member_;
  std::unique_ptr<membership_protocol> protocol_;
  bool may_fall_back_ = false; ///< to the classic protocol
  offset_queue offsets_{member_};
  request_slot protocol_slot_{member_.options.retry_backoff_ms};
  request_slot commit_slot_{member_.options.retry_backoff_ms};
  request_slot fetch_slot_{member_.options.retry_backoff_ms};
  phase phase_ = phase::idle;
  partition_set moving_;         ///< the partitions of the current step
  std::uint64_t notice_ = 0;     ///< the last one
  std::uint64_t ticket_ = 0;     ///< whose outcome the current step waits for
  std::int64_t deadline_ms_ = 0; ///< of the acknowledgement, or of the close
  std::uint64_t last_request_ = 0;
  bool is_rebalancing_ = false;    ///< JoinGroup or SyncGroup is in flight, which suspends the session timeout
  bool is_heartbeat_held_ = false; ///< the last request of the protocol lets the coordinator wait
  std::int64_t heard_ms_ = 0;
  std::optional<std::int64_t> warn_at_ms_; ///< while requests keep failing
  error failure_;
  bool has_reported_failure_ = false;
  error close_error_;
  bool removes_static_member_ = false;
  int leave_attempts_left_ = 3;
  std::vector<effect> effects_;
};

} // namespace troupe::client
