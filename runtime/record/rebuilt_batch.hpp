// A batch that keeps the header of another, and has other records.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/record/batch_view.hpp"
#include <troupe/error.hpp>

#include <vector>

namespace troupe::record {

/// Writes the length, the count, the newest time and the checksum into a batch of `size` bytes.
void finish_header(char* batch, std::size_t size, std::int32_t record_count, timestamp_ms newest);

/// The header and the codec of `batch`, with the uncompressed records in `section`. Error: too_large.
result<bytes> rebuilt_batch(const batch_view& batch, std::vector<char> section, std::int32_t count, timestamp_ms newest,
                            std::size_t max_bytes);

} // namespace troupe::record
