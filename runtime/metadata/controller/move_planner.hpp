// Chooses the next few replica moves. Pure: the same cluster gives the same moves.
//
// The goals, in the order of their rank:
//
//   1. no replica on a broker that is drained or lost
//   2. a partition's replicas in different racks
//   3. no disk above the limit
//   4. equal numbers of replicas
//   5. equal bytes
//   6. equal numbers of preferred leaders
//
// Each move brings one goal closer and takes none of a higher rank further away, so the moves come to an end and none
// is undone while the cluster stays the same. For this purpose, goal 3 is measured as the bytes above a mark that lies
// below the limit.
#pragma once

#include "runtime/base/limits.hpp"
#include "runtime/metadata/controller/spreading.hpp"
#include "runtime/metadata/moves.hpp"

#include <optional>
#include <vector>

namespace troupe::metadata {

struct planned_broker {
  bool accepts = true;                       ///< new replicas and leaderships
  std::optional<move_cause> leaves = {};     ///< drain or lost_broker: all its replicas are to move
  std::int64_t capacity_bytes = 0;           ///< of its disks; 0: unknown
  std::int64_t other_bytes = 0;              ///< used on them by anything but replicas
  std::vector<std::int64_t> room_bytes = {}; ///< of each data directory that takes new replicas; empty: unknown
};

enum class mobility : std::uint8_t {
  fixed,
  if_required, ///< only off a broker that leaves
  free,
};

struct planned_partition {
  std::int64_t size_bytes = 0;
  metadata::mobility mobility = mobility::free;
  std::optional<node_id> lagging = {}; ///< not in sync: any other replica moves only if required
  bool moved_lately = false;           ///< it is not moved for its size, which may only fluctuate
  std::vector<node_id> lost = {};      ///< replicas that leave as if their broker were lost
  std::vector<node_id> unstarted = {}; ///< replicas that are being added, and that `room_bytes` does not count yet
};

/// Partitions that are moving are listed with the replicas that they will have.
struct cluster_load {
  std::vector<spread_broker> brokers; ///< every one that has a replica, or could get one
  std::vector<planned_broker> broker_loads;
  std::vector<spread_partition> partitions;
  std::vector<planned_partition> partition_loads;
  std::optional<node_id> spare = {}; ///< a healthy broker that is drained and empty: it would do as well as a new one
};

struct plan_limits {
  /// Smaller differences between brokers are not worth a move; nor are those below a fifth of the average.
  static constexpr std::int64_t bytes_tolerance = 64 * limits::mib;

  std::size_t moves_max = 0;
  std::int32_t disk_percent_max = 100;
  bool relieves_disks = true;
  bool evens_out = true; ///< racks, replicas, bytes and leaders
  bool evens_out_leaders = true;
  bool is_idle = true; ///< no move is in progress: the two moves of an exchange may exceed `moves_max`
};

struct planned_move {
  std::size_t partition;
  std::vector<node_id> replicas;
  move_cause cause;
};

struct move_plan {
  std::vector<planned_move> moves; ///< at most one for each partition
  std::int64_t queued = 0;         ///< an estimate of the moves that did not fit
  std::int64_t queued_bytes = 0;
  std::string obstacle = {}; ///< why a needed move is impossible
};

move_plan plan_moves(const cluster_load& cluster, const plan_limits& limits);

} // namespace troupe::metadata
