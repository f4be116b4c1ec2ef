// The cuts that keep each key's order through a rescale. Pure.
//
// After a rescale, a key's earlier records may wait in one partition while its later ones arrive in another. The
// rescale therefore stores a cut with each committed offset. No instance reads an input past its cut until all
// partitions have reached theirs, and it has handled what they forwarded to it.
//
// Cuts belong to stages, which are passed in ascending order:
//
//     -N  The input of which a part already waits at its keys' homes among N instances. The rest goes there too, is
//         merged with that part, and then passes through the key's home of each later stage. Only with lanes.
//      0  The records that were already forwarded to former homes.
//      N  The input from before the rescale to N instances.
#pragma once

#include <troupe/group_types.hpp>

namespace troupe::worker {

constexpr std::int32_t forwarded_stage = 0;

using partition_offsets = std::map<client::named_partition, offset>;
/// The cuts of one partition, as in input_mark::cuts.
using cuts_by_stage = std::map<std::int32_t, std::int64_t>;

/// If these cuts begin with a negative stage, the input up to its cut is still divided among so many former homes.
std::optional<std::int32_t> former_homes_of(const cuts_by_stage& cuts);

/// Adds a stage unless it has no records. A partition that lacks a cut of any stage gets its committed offset as one.
/// Stage 0 also gets the records that an entity with `former_homes` had read and kept, so it merges them as before.
void add_stage(client::offset_map& commits, std::int32_t stage, const partition_offsets& cuts,
               std::int32_t former_homes = 0);

/// The number of offsets that are left before the cuts of this stage, in the partitions of `ends`.
std::int64_t backlog_of_stage(const client::offset_map& commits, std::int32_t stage, const partition_offsets& ends);

/// A stage whose cuts all partitions have reached.
struct reached_stage {
  std::int32_t stage = 0;
  std::string repartition_topic;
  std::int32_t instance = 0; ///< the one that wants to pass the stage
  std::int32_t homes = 0;
  bool has_lanes = false;
};

/// Whether the instance may read past the cuts: the records that were forwarded up to `ends` are handled.
///
/// With lanes, a later record could overtake in the repartition topic, so all instances must have handled theirs. One
/// that has found that has dropped its cuts, and may have forwarded further records since.
bool may_pass_stage(const reached_stage& reached, client::offset_map commits, const partition_offsets& ends);

/// Finds the first record of a partition whose producer already knew of the added partitions.
class cut_finder {
public:
  cut_finder(std::int32_t partition, std::int32_t former_count, std::int32_t count)
      : partition_(partition), former_count_(former_count), count_(count) {}

  void add(offset at, std::string_view key);
  /// Nothing if there is no such record, or if the keys show another partitioner than that of Java and Troupe.
  std::optional<offset> cut() const { return has_other_partitioner_ ? std::nullopt : first_moved_; }
  bool has_other_partitioner() const { return has_other_partitioner_; }

private:
  std::int32_t partition_;
  std::int32_t former_count_;
  std::int32_t count_;
  std::optional<offset> first_moved_;
  bool has_other_partitioner_ = false;
};

} // namespace troupe::worker
