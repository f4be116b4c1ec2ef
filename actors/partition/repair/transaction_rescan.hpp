// Rebuilds a transaction index that has a gap, by reading the log from there on. Reading the corrupt batches also
// starts their repair; the rescan gets past them once they are repaired or deleted.
#pragma once

#include "actors/partition/log/local_replica.hpp"

#include <memory>

namespace troupe {

class transaction_rescan {
public:
  transaction_rescan(const partition_context& context, local_replica& replica) : context_(context), replica_(replica) {}

  /// Starts or retries, if the index has a gap. Not during a truncation.
  void advance();
  /// Like advance(), for a gap that no corruption has caused.
  void start_after_cut();
  void on_read(const fetch_reply& reply);
  /// The log is being truncated.
  void cancel() { scan_.reset(); }

private:
  struct scan {
    storage::transaction_index index;
    offset next;
    offset read_end = no_offset; ///< of the segments in the read in flight
  };

  void take(const std::vector<bytes>& slices);

  const partition_context& context_;
  local_replica& replica_;
  std::unique_ptr<scan> scan_;
  std::uint64_t round_ = 0;
};

} // namespace troupe
