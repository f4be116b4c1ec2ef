#include "runtime/record/rebuilt_batch.hpp"

#include "runtime/record/batch_parts.hpp"
#include "runtime/record/compression.hpp"

#include <string>

namespace troupe::record {

void finish_header(char* batch, std::size_t size, std::int32_t record_count, timestamp_ms newest) {
  store_be(batch + position::length, static_cast<std::int32_t>(size - length_prefix_bytes));
  store_be(batch + position::max_timestamp, newest.value());
  store_be(batch + position::record_count, record_count);
  store_crc(batch, size);
}

result<bytes> rebuilt_batch(const batch_view& batch, std::vector<char> section, std::int32_t count, timestamp_ms newest,
                            std::size_t max_bytes) {
  const auto header = batch.data().substr(0, position::records);
  std::vector<char> made(header.begin(), header.end());
  compress(batch.compression(), {section.data(), section.size()}, made);
  section = std::vector<char>{}; // frees it before the last copy
  if (made.size() > max_bytes)
    return fail(errc::too_large, "the compacted batch at offset " + std::to_string(batch.base_offset().value()));
  finish_header(made.data(), made.size(), count, newest);
  return bytes::copy_of({made.data(), made.size()});
}

} // namespace troupe::record
