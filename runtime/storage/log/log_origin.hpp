// What the records below an offset have left behind, for a log that begins there.
#pragma once

#include "runtime/storage/log/log_types.hpp"
#include <troupe/error.hpp>

namespace troupe::storage {

struct log_origin {
  std::vector<epoch_start> epochs = {};
  std::vector<producer_memory> producers = {};
  transaction_index transactions = {};

  /// Knows only the epoch of the record before `start`, if any.
  static log_origin after(leader_epoch last_epoch, offset start);
};

/// As a checkpoint file with one partition.
bytes encode_origin(log_origin origin);
/// Errors: corrupt, wrong_format.
result<log_origin> decode_origin(std::string_view data);

} // namespace troupe::storage
