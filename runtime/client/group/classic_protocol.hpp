// A member's side of the classic group protocol.
//
//     must join --(nothing left to revoke)--> JoinGroup --> SyncGroup --> stable, sending heartbeats
//     stable --(REBALANCE_IN_PROGRESS, a new subscription, a revocation, new metadata at the leader)--> must join
//     any --(UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION, a missed generation)--> must join, with all partitions lost
//
// An eager member revokes everything before it joins, a cooperative one only what SyncGroup took away (KIP-429).
#pragma once

#include "runtime/client/group/membership.hpp"

namespace troupe::client {

/// Runs the assignor as a group's leader does: see assignor::assign. Fails if it throws or assigns a partition twice.
result<group_assignment> run_assignor(const assignor& which, std::vector<member_subscription> members,
                                      const topic_leaders& topics);

class classic_protocol final : public membership_protocol {
public:
  explicit classic_protocol(membership& member);

  std::optional<member_request> next_request(std::int64_t now_ms) override;
  error on_response(const member_response& response, std::int64_t now_ms) override;
  void on_change() override;
  bool must_join() const override { return must_join_; }
  std::optional<member_request> leave_request(bool remove_static_member) override;

private:
  wire::join_group_request join_request();
  error on_joined(const wire::join_group_response& response);
  error lead(const wire::join_group_response& response);
  error on_synced(const wire::sync_group_response& response);
  error on_error(std::int16_t code);
  topic_leaders group_topics() const;

  membership& member_;
  std::vector<assignor> assignors_;
  bool is_cooperative_ = false;
  bool must_join_ = true;
  bool is_join_unanswered_ = false;
  member_subscription joined_with_;
  std::int32_t assigned_generation_ = -1;
  std::optional<wire::sync_group_request> sync_; ///< to be sent next
  // Of the leader, which starts a rebalance when the input of its assignment changes:
  std::set<std::string> group_subscription_;
  topic_leaders assigned_topics_;
  bool follows_leaders_ = false;
};

} // namespace troupe::client
