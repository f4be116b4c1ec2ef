// Which offsets a link writes for the source's groups.
#pragma once

#include "runtime/mirror/topic_plan.hpp"

namespace troupe::mirror {

struct group_plan {
  wire::group_sync_report report{};
  std::map<named_partition, group_offset> writes{};
  std::int64_t lag_after = 0; ///< once they are written
  bool is_synced_after = false;
  bool is_promoted = false; ///< it has offsets for a topic of this round's promotion, or may have
  error failure{};

  /// An error that usually passes within a round, such as an open transaction, is reported only if it delays a
  /// promotion.
  void fail(error why);
  void on_written(const error& outcome);
  bool delays_promotion() const { return is_promoted && !report.has_moved && failure != errc::none; }
};

/// `closed`: the topics whose promotion this round completes. All their offsets are written, changed or not, so that
/// a late write of an earlier round is refused and their retention time begins now.
std::vector<group_plan> plan_groups(const topic_context& context, const std::set<std::string>& closed);

} // namespace troupe::mirror
