// From what was fetched to what is handed out.
#pragma once

#include "runtime/record/transaction_marker.hpp"
#include <troupe/record_batch.hpp>

namespace troupe::client {

struct opened_batches {
  std::vector<record_batch> batches;
  /// Of the stored batch behind them, which cannot be read: an error of batch_view::parse or decompress,
  /// checksum_mismatch (if `check_crcs`), invalid_record. errc::none: there is none.
  error why;
  offset behind_it = no_offset; ///< where that one ends, as it says itself; no_offset: it does not
};

/// Takes whole stored batches, in order; checks each one, and decompresses what is compressed. Records before `from`,
/// control records and those of `aborted` transactions are left out. Where offsets are missing between two stored
/// batches a new record_batch begins. What would take more memory than one batch may, decompressed, is left for the
/// next fetch.
opened_batches open_batches(const std::string& topic, partition_id partition, offset from, std::vector<bytes> stored,
                            bool check_crcs, std::vector<record::aborted_transaction> aborted = {});

} // namespace troupe::client
