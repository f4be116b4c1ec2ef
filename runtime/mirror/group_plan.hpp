// Which offsets a link writes for the source's groups.
#pragma once

#include "runtime/mirror/topic_plan.hpp"

namespace troupe::mirror {

struct group_plan {
  wire::group_sync_report report{};
  std::map<named_partition, group_offset> writes{}; ///< no_offset deletes what the link has copied
  std::int64_t lag_after = 0;                       ///< once they are written
  bool is_synced_after = false;
  std::set<named_partition> missing{}; ///< offsets to delete if the source lacks them in two successive rounds
  bool keeps_missing = false;          ///< it has offsets that the source lacks and the link does not delete
  std::size_t longest_metadata_bytes = 0;

  /// Without `topics`, any may be affected. An error that usually passes within a round is only an obstacle, not a
  /// problem.
  void fail(const error& why, const std::set<std::string>& topics = {});
  void on_written(const error& outcome);
  bool delays_promotion(const std::string& topic) const;
};

/// Whether the topic cannot be promoted because of the group. It decides both before and during a promotion.
bool obstructs(const wire::group_sync_report& group, const std::string& topic);

/// group_plan::missing by group.
using missing_offsets = std::map<std::string, std::set<named_partition>>;

/// `closed`: the topics whose promotion this round completes. All their offsets are written, changed or not, so that
/// a late write of an earlier round is refused and their retention time begins now.
std::vector<group_plan> plan_groups(const topic_context& context, const std::set<std::string>& closed,
                                    const missing_offsets& missing_before = {});

/// The groups that may have copied offsets here, and that the source has not listed. A list also lacks those whose
/// coordinator is moving, and those that the link's user may not describe.
std::vector<std::string> unlisted_groups(const topic_context& context);

/// The warning for a group whose commits are longer than this cluster accepts from clients.
std::string long_metadata_text(std::size_t size_bytes, std::int64_t max_bytes);

} // namespace troupe::mirror
