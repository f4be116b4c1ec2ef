// A builder's word for the batch that it has just built: what is known of its records, so that nobody in the same
// process has to go over them again. Only a builder or a batch_inspector can give it, it counts for that one batch, and
// it is never sent.
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/record/batch_view.hpp"

#include <cstddef>
#include <cstdint>

namespace troupe::record {

struct known_records {
  timestamp_ms earliest;
  std::int32_t latest_index = 0; ///< of the record with the largest time, the first if there are several
  bool all_have_keys = true;
  std::size_t size_bytes = 0; ///< without compression
};

class batch_warrant {
public:
  /// Vouches for nothing.
  batch_warrant() = default;

  /// Null: not that batch, or it was changed since, so that it has another CRC.
  const known_records* records_of(const batch_view& batch) const noexcept {
    return is_given_ && batch.crc() == crc_ ? &records_ : nullptr;
  }

private:
  friend class batch_builder;
  friend class batch_inspector;
  batch_warrant(std::uint32_t crc, const known_records& records) noexcept
      : is_given_(true), crc_(crc), records_(records) {}

  bool is_given_ = false;
  std::uint32_t crc_ = 0;
  known_records records_;
};

} // namespace troupe::record
