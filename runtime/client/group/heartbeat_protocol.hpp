// A member's side of the consumer protocol (KIP-848). A heartbeat's response carries the member epoch and any new
// assignment. After a change or a failure, a heartbeat goes out at once with the subscription and the partitions held,
// which also makes the coordinator repeat the assignment.
#pragma once

#include "runtime/client/group/membership.hpp"

namespace troupe::client {

/// A UUID in base64.
std::string random_member_id(std::uint64_t seed);

class heartbeat_protocol final : public membership_protocol {
public:
  /// The member id is drawn from `seed`.
  heartbeat_protocol(membership& member, std::uint64_t seed);

  std::optional<member_request> next_request(std::int64_t now_ms) override;
  error on_response(const member_response& response, std::int64_t now_ms) override;
  void on_change() override;
  std::optional<member_request> leave_request(bool remove_static_member) override;

private:
  using heartbeat = wire::consumer_group_heartbeat_request;

  struct report {
    std::set<std::string> topics;
    partition_set held;

    bool operator==(const report&) const = default;
  };

  heartbeat with_epoch(std::int32_t epoch) const;

  membership& member_;
  std::optional<report> sent_;
  bool is_confirmed_ = false;                    ///< the coordinator has `sent_`
  std::vector<heartbeat::owned_topic> assigned_; ///< may name topics that the image lacks as yet
};

} // namespace troupe::client
