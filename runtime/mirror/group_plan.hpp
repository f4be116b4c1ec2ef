// Which offsets a link writes for the source's groups.
#pragma once

#include "runtime/mirror/topic_plan.hpp"

namespace troupe::mirror {

struct group_plan {
  wire::group_sync_report report{};
  std::map<named_partition, group_offset> writes{};
  std::int64_t lag_after = 0; ///< once they are written
  bool is_synced_after = false;
  bool delays_promotion = false; ///< it has offsets for a topic of this round's promotion, or may have
};

/// `closed`: the topics whose promotion this round completes. All their offsets are written, changed or not, so that
/// a late write of an earlier round is refused and their retention time begins now.
std::vector<group_plan> plan_groups(const topic_context& context, const std::set<std::string>& closed);

} // namespace troupe::mirror
