// The log of a mirror partition as its link sees and changes it.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/types.hpp"

#include <vector>

namespace troupe::mirror {

struct open_transaction {
  producer_id producer;
  producer_epoch epoch;
  offset first;
};

struct local_log {
  offset start{0};
  offset end{0};
  offset high_watermark{0};
  leader_epoch last_epoch = no_leader_epoch; ///< of the record before `end`
  std::vector<open_transaction> open{};
  bool knows_transactions = true; ///< false while the transaction index is being rebuilt
};

/// The default changes nothing, and asks for the log's state.
struct log_write {
  /// Whole batches with their offsets and the local leader epoch. They are ignored unless they start at the log end.
  std::vector<bytes> batches{};
  offset start{0};  ///< the log start rises to this, as far as the high watermark allows
  offset awaits{0}; ///< the reply waits until the high watermark is there
};

} // namespace troupe::mirror
