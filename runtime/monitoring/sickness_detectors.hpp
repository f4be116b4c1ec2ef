// Decides from periodic observations whether a disk or the local metadata is sick.
//
// Time is counted in observations, not read from a clock. A process that is paused or starved of CPU observes less
// often, so its delays are not blamed on a disk.
#pragma once

#include "runtime/metadata/image.hpp"

#include <bitset>
#include <cstdint>

namespace troupe::monitoring {

constexpr std::int64_t observation_interval_ms = 250;
constexpr int observations_per_second = 1000 / observation_interval_ms;

/// The one to report if there are both.
metadata::sickness_cause more_severe(metadata::sickness_cause a, metadata::sickness_cause b);

/// Keeps a sickness for 5 s after its last symptom. That doubles, up to 40 s, with each relapse within five minutes.
class sickness_latch {
public:
  /// `symptom` may be none.
  void observe(metadata::sickness_cause symptom);
  metadata::sickness_cause cause() const { return cause_; }
  /// The last observation had a symptom.
  bool is_acute() const { return cause_ != metadata::sickness_cause::none && quiet_ == 0; }

private:
  metadata::sickness_cause cause_ = metadata::sickness_cause::none;
  std::int64_t quiet_ = 0;     ///< observations since the last symptom
  std::int64_t cause_age_ = 0; ///< observations since the last symptom of `cause_`
  std::int64_t hold_ = 0;      ///< 0: it has never been sick
};

struct disk_observation {
  bool lacks_space = false;        ///< at this moment
  bool was_refused = false;        ///< a write found no space since the previous observation
  bool is_slow = false;            ///< a synced write is or was slow since then
  bool is_late = false;            ///< this observation is, so the process itself is slow
  std::uint64_t pending_write = 0; ///< identifies the oldest overdue synced write; 0: there is none
  std::uint64_t pending_other = 0; ///< the same for other operations
};

class disk_detector {
public:
  void observe(const disk_observation& seen);
  const sickness_latch& state() const { return latch_; }

private:
  /// For how many observations the same operation has been pending.
  struct streak {
    std::uint64_t id = 0;
    std::int64_t length = 0;
    std::int64_t extend(std::uint64_t pending);
  };

  bool is_full(const disk_observation& seen);
  bool is_slow(const disk_observation& seen);

  sickness_latch latch_;
  streak write_;
  streak other_;
  std::bitset<4 * observations_per_second> slow_;
  int refusal_left_ = 0; ///< for so many observations the last refusal still counts
  std::int64_t full_ = 0;
};

/// Metadata is stale if the active controller has newer metadata and the local copy does not advance.
class staleness_detector {
public:
  /// `disk_blocks`: a disk is full or hung, so there is less reason to wait.
  void observe(metadata::metadata_version local, metadata::metadata_version controller, bool disk_blocks);
  /// Until it has caught up, whereas state() lasts longer.
  bool is_stale() const { return latch_.is_acute(); }
  const sickness_latch& state() const { return latch_; }

private:
  sickness_latch latch_;
  metadata::metadata_version local_;
  std::int64_t stalled_ = 0;
};

} // namespace troupe::monitoring
