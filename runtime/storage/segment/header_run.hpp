// Finds consecutive large batches in a segment from their headers alone, for a response that is sent from the file.
#pragma once

#include "runtime/storage/segment/segment_walk.hpp"

namespace troupe::storage {

struct header_run {
  /// Copying a smaller batch costs less than reading its header alone. It also exceeds what a response would copy.
  static constexpr std::size_t batch_min_bytes = 8 * limits::kib;

  std::string headers = {}; ///< one after the other
  std::size_t size_bytes = 0;
  offset end;
  bool is_complete = false; ///< no batch follows within the limits

  /// Writes each header to its place in `batches`, which has `size_bytes`.
  void place_headers(bytes& batches) const;
};

/// The run has at most `max_bytes`, and ends at or below `limit`. It stops before a batch that is small or empty, or
/// whose header is unreadable or does not follow from the one before. So damage is left to a segment_walk.
header_run read_header_run(const file& log, const index_entry& start, std::size_t max_bytes, offset limit,
                           const std::vector<epoch_start>& epochs);

} // namespace troupe::storage
