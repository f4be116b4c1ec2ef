// The options of a consumer group's member. Names, units and defaults are Kafka's unless noted.
#pragma once

#include <troupe/assignor.hpp>
#include <troupe/error.hpp>

namespace troupe::client {

enum class group_protocol : std::uint8_t {
  /// `consumer` where the cluster offers it, unless you set assignors, an instance id, a session timeout or a
  /// heartbeat.
  automatic,
  classic,  ///< JoinGroup and SyncGroup; a member assigns
  consumer, ///< KIP-848; the coordinator assigns, always incrementally, and sets the session timeout and heartbeat
};

struct group_options {
  std::string group_id{};
  std::vector<std::string> topics{}; ///< they need not exist yet
  /// Also subscribes to every topic whose whole name matches this RE2 expression, except Kafka's internal topics.
  std::string topic_pattern{};
  /// Makes the member static (KIP-345): if it restarts within the session timeout, it gets its partitions back without
  /// a rebalance.
  std::string group_instance_id{};
  group_protocol protocol = group_protocol::automatic;
  /// In order of preference. Rebalancing is cooperative if all of them are. Empty: range, roundrobin and
  /// cooperative-sticky.
  std::vector<assignor> assignors{};
  std::string user_data{}; ///< for your own assignor

  /// A member that cannot reach its coordinator for this long also gives up its partitions as lost.
  std::int64_t session_timeout_ms = 45'000;
  std::int64_t heartbeat_interval_ms = 3'000;
  /// How long the group waits for this member's rebalance_done (Kafka: max.poll.interval.ms).
  std::int64_t rebalance_timeout_ms = 300'000;
  std::int64_t request_timeout_ms = 30'000;
  std::int64_t commit_timeout_ms = 60'000; ///< including retries (Kafka: default.api.timeout.ms)
  std::int64_t retry_backoff_ms = 100;     ///< retries start after 10 ms and slow down to this
  /// False: partitions_assigned comes without `committed`, and does not wait for open transactions.
  bool fetch_committed_offsets = true;
  /// Classic protocol: lets Troupe's coordinator hold each heartbeat until a rebalance begins, for up to a fifth of the
  /// session. The member then learns of a rebalance at once, with few heartbeats. Other brokers ignore it.
  bool holds_heartbeats = false;
};

/// Error invalid_argument: the detail names the option.
result<void> check(const group_options& options);

} // namespace troupe::client
