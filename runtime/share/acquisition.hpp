// Matches the batches of one read with a delivery window.
#pragma once

#include "runtime/record/transaction_marker.hpp"
#include "runtime/share/batch_thinner.hpp"
#include "runtime/share/delivery_window.hpp"
#include "runtime/share/outcome.hpp"

namespace troupe::share {

/// What the partition returned.
struct log_read {
  errc code = errc::none;
  offset log_start;
  offset high_watermark;
  offset last_stable;
  std::vector<bytes> slices = {};
  std::vector<record::aborted_transaction> aborted = {}; ///< by first offset; empty unless read_committed
  bool has_more = false;                                 ///< otherwise the partition reports when it grows
  bool is_committed = false;                             ///< it ends at `last_stable`, and has `aborted`
};

/// A batch with records to deliver in [first, end).
struct data_batch {
  offset first;
  offset end;
  bytes data;
};

/// Extends the window over a read that began at `from`, up to its limit. Finishes the offsets of markers, aborted
/// transactions and compacted batches, and returns the other batches. Replayed dead letters are read_committed in every
/// group, or an interrupted replay would deliver them twice.
std::vector<data_batch> admit_batches(delivery_window& window, offset from, const log_read& read,
                                      const metadata::share_config& config);

/// Locks the records of `batches` whose turn it is for the member, within its budget. Of a batch that mostly has other
/// records, the member gets only its own.
void acquire_records(delivery_window& window, std::span<const data_batch> batches, const request& asked,
                     const window_context& context, batch_thinner& thinner, outcome& into);

} // namespace troupe::share
