// Replays the backup of __consumer_offsets. It keeps the live offsets only, as a coordinator does.
#pragma once

#include "actors/operations/tier/backup.hpp"
#include "runtime/coordinator/group_records.hpp"
#include "runtime/record/batch_view.hpp"

namespace troupe::operations {

struct saved_offset {
  coordinator::stored_offset latest;
  /// The newest commit whose changelog records are in the backup. It differs from `latest` only for an actor.
  std::optional<coordinator::stored_offset> covered{};

  const coordinator::stored_offset& chosen() const { return covered ? *covered : latest; }
};

struct saved_group {
  std::map<coordinator::partition_name, saved_offset> offsets;
  std::map<topic_partition, offset> share_starts;
  /// Only of an actor, and of the topics to restore: the last commits before the offsets were deleted.
  std::map<coordinator::partition_name, coordinator::stored_offset> deleted_offsets{};
};

using saved_groups = std::map<std::string, saved_group>;

/// Where an actor's instance had its state when it committed an offset.
struct state_position {
  std::string changelog;
  std::size_t partition = 0;
  offset end;
};

/// Nothing unless the offset's metadata has the mark of a changelog that the snapshot knows.
std::optional<state_position> state_position_of(const backup& source, const coordinator::partition_name& input,
                                                std::string_view metadata);

/// Whether the group is an actor whose offsets and snapshot lie on different sides of a reset.
bool has_unknown_changelog(const backup& source, const std::string& name, const saved_group& group);

/// Applies the records of one committed batch.
void replay_offsets(const backup& source, const std::vector<coordinator::group_record>& batch, saved_groups& groups);
/// Error: corrupt.
result<std::vector<coordinator::group_record>> decode_group_records(const record::batch_view& batch);

} // namespace troupe::operations
