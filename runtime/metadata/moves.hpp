// Why replicas move, and how far the moves are.
#pragma once

#include "runtime/base/types.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::metadata {

/// The numbers are stored in the metadata log.
enum class move_cause : std::int8_t {
  manual = 0,
  internal_topic = 1, ///< it grows to its configured replication factor
  drain = 2,
  lost_broker = 3,
  disk = 4,
  rack = 5,
  replicas = 6,
  bytes = 7,
  leaders = 8,
};

/// The balancer started the move. It throttles such moves, and may cancel them.
constexpr bool is_automatic(move_cause cause) { return cause >= move_cause::drain; }

/// As in JSON and metric labels: "lost_broker".
std::string_view cause_name(move_cause cause);

/// What the active controller asks of all brokers on behalf of the balancer.
struct move_settings {
  std::int32_t report_interval_ms = 0; ///< between load reports; 0: none are needed
  std::int64_t bytes_per_second = 0;   ///< that a broker copies for automatic moves; 0: there has been no need yet
  friend bool operator==(const move_settings&, const move_settings&) = default;
};

enum class balancer_state : std::int8_t {
  off = 0,
  balanced = 1,
  moving = 2,
  waiting = 3, ///< for something that passes by itself
  paused = 4,  ///< too many brokers are away
  blocked = 5, ///< a needed move has no target
};

std::string_view state_name(balancer_state state);

/// Sizes and times are -1 while they are unknown.
struct move_progress {
  std::string topic;
  partition_id partition;
  move_cause cause = move_cause::manual;
  std::vector<node_id> adding;
  std::vector<node_id> removing;
  std::int64_t size_bytes = -1; ///< to be copied, for all of `adding`
  std::int64_t copied_bytes = -1;
  std::int64_t time_left_ms = -1;
  std::string obstacle = {}; ///< why the move cannot finish now
};

struct move_status {
  static constexpr std::size_t listed_max = 1'000;

  bool auto_balance = false;
  balancer_state state = balancer_state::off;
  std::string reason = {};               ///< why the balancer waits, is paused or is blocked
  std::vector<move_progress> moves = {}; ///< the first `listed_max` of those in progress
  std::int64_t moving = 0;               ///< partitions
  std::int64_t queued = 0;               ///< an estimate of the moves that will follow
  std::int64_t bytes_left = 0;           ///< of both
  std::int64_t time_left_ms = -1;        ///< likewise
};

} // namespace troupe::metadata
