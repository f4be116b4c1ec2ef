// Repairs a corrupt range of a segment with batches from another replica, and serves such requests. Works in any role.
#pragma once

#include "actors/partition/local_replica.hpp"
#include "runtime/replication/repair_core.hpp"

#include <vector>

namespace troupe {

class segment_repair {
public:
  segment_repair(const partition_context& context, const local_replica& replica)
      : context_(context), replica_(replica) {}

  /// Not during a truncation.
  void on_corruption(const rot_found& message);
  void on_response(const repair_answered& message);
  void on_timeout(const repair_late& message) { ask_for_lost(core_.late(message.round, context_.now_ms())); }
  void on_patch(const patch_done& message);
  void cancel() { core_.forget(); }

  void serve(const repair_asked& message, bool truncating) const;

private:
  std::vector<node_id> who_may_have_it() const;
  void ask_for_lost(const replication::repair_core::question& question);
  const storage::partition_log& log() const { return replica_.log(); }

  const partition_context& context_;
  const local_replica& replica_;
  replication::repair_core core_;
  storage::segment_rot rot_; ///< which is being repaired
};

} // namespace troupe
