// One member of a consumer group, by Kafka's classic protocol and its assignor "range": what it has to ask the group's
// coordinator, and what the answers mean. Pure: time is passed in.
//
//   outside --join--> joined --sync--> reading
//   any --another member comes or goes, or the coordinator has given this one up--> outside
#pragma once

#include "cli/group/group_assignment.hpp"
#include "runtime/wire/heartbeat.hpp"
#include "runtime/wire/join_group.hpp"
#include "runtime/wire/leave_group.hpp"
#include "runtime/wire/sync_group.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::command {

struct group_membership_options {
  std::string group;
  std::string topic;
  std::int32_t session_timeout_ms = 45'000;
  std::int32_t rebalance_timeout_ms = 60'000;
  std::int64_t heartbeat_every_ms = 3'000;
};

/// By whose word something is committed; as it is here: by nobody of the group.
struct group_identity {
  std::int32_t generation = -1;
  std::string member_id;
};

class group_membership {
public:
  enum class state { outside, joined, reading };

  explicit group_membership(group_membership_options options) : options_(std::move(options)) {}

  state where() const noexcept { return state_; }
  const group_identity& identity() const noexcept { return identity_; }
  /// What it may read, of its topic.
  const std::vector<partition_id>& partitions() const noexcept { return partitions_; }
  bool heartbeat_due(std::int64_t now_ms) const noexcept {
    return state_ == state::reading && now_ms >= heartbeat_at_ms_;
  }

  wire::join_group_request join_request() const;
  /// What this member has to deal out if it is the leader, else nothing: the topics that the members want.
  std::vector<std::string> topics_to_deal() const;
  /// `sizes`: how many partitions those topics have.
  wire::sync_group_request sync_request(const std::map<std::string, std::int32_t>& sizes) const;
  wire::heartbeat_request heartbeat_request() const;
  wire::leave_group_request leave_request() const;

  /// Whether an answer's error is one that take() knows what to do about, or none.
  static bool understands(std::int16_t code) noexcept;
  void take(const wire::join_group_response& answer);
  void take(const wire::sync_group_response& answer, std::int64_t now_ms);
  void take(const wire::heartbeat_response& answer, std::int64_t now_ms);

private:
  /// False if it is outside now.
  bool is_accepted(std::int16_t code);

  group_membership_options options_;
  state state_ = state::outside;
  group_identity identity_;
  std::map<std::string, std::vector<std::string>> topics_by_member_; // only the leader knows them
  std::vector<partition_id> partitions_;
  std::int64_t heartbeat_at_ms_ = 0;
};

} // namespace troupe::command
