// The compact encoding of a producer's state, in memory and in the checkpoint. Its grammar is in
// docs/design/formats.md.
#pragma once

#include "runtime/base/cursor.hpp"
#include "runtime/storage/log/producer_state.hpp"

namespace troupe::storage {

/// Everything but the id. A batch takes about 7 bytes.
std::string pack_producer(const producer_memory& producer);
/// Appends the batches to those of `into`, and replaces its other fields except the id. False for invalid input.
bool unpack_producer(std::string_view packed, producer_memory& into);
timestamp_ms last_use_of(std::string_view packed);

/// What has changed in one producer.
struct producer_row {
  producer_id id;
  std::uint32_t kept = 0;       ///< so many of the newest stored batches stay, before those in `packed`
  std::string_view packed = {}; ///< empty: the producer is forgotten

  void append_to(std::vector<char>& rows) const;
  static producer_row read(read_cursor& in);
};

} // namespace troupe::storage
