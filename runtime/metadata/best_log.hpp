// Which log an unclean election prefers.
#pragma once

#include "runtime/base/types.hpp"

namespace troupe::metadata {

struct log_rank {
  leader_epoch last_epoch = no_leader_epoch; ///< of the last record, if that is known
  offset end{0};

  /// A later leader's records count first, because an earlier leader's tail may never have been committed.
  bool beats(const log_rank& other) const {
    auto by_end =
        last_epoch == other.last_epoch || last_epoch == no_leader_epoch || other.last_epoch == no_leader_epoch;
    return by_end ? end > other.end : last_epoch > other.last_epoch;
  }
};

} // namespace troupe::metadata
