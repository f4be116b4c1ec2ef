// A data object: a partition's batches as they are in the log, and a footer that indexes them in blocks.
#pragma once

#include "runtime/object_store/object_store.hpp"
#include "runtime/storage/log/finished_transactions.hpp"
#include "runtime/tier/manifest.hpp"

namespace troupe::tier {

/// Whole batches that are downloaded, verified and cached together.
struct block {
  offset base;
  offset end;
  timestamp_ms max_timestamp = no_timestamp;
  objects::byte_range range{};
  std::uint32_t checksum = 0; ///< also covers the offsets and epochs, which the batches' own checksums do not
};

struct footer {
  std::vector<block> blocks;
  storage::finished_transactions aborted; ///< all that overlap the object, wherever their markers are
};

inline objects::byte_range footer_range(const part& object) { return {object.data_bytes, object.footer_bytes}; }

/// Also checks the footer against the object's entry in the manifest. Errors: corrupt, wrong_format.
result<footer> decode_footer(std::string_view data, const part& object);
/// errc::corrupt unless `data` is what was uploaded as that block.
result<void> verify_block(std::string_view data, const block& expected);

class object_builder {
public:
  /// The first batch contains `base`.
  object_builder(offset base, std::size_t block_bytes) : entry_{.base = base, .end = base}, block_bytes_(block_bytes) {}

  /// `slice` holds whole batches that continue the object.
  void add(const bytes& slice);
  offset end() const { return entry_.end; }
  std::uint64_t size_bytes() const { return entry_.data_bytes; }

  struct built {
    part entry; ///< without id, folder and upload time
    std::vector<bytes> content;
    std::vector<storage::epoch_start> epochs;
  };
  /// The object is not empty, and ends at or below the last stable offset of the log that `aborted` is from.
  built finish(const storage::finished_transactions& aborted) &&;

private:
  void flush_small();

  part entry_;
  std::size_t block_bytes_;
  std::vector<block> blocks_;
  storage::epoch_cache epochs_;
  std::vector<bytes> content_;
  std::string small_; ///< short slices are copied, as each would keep a whole request in memory
};

} // namespace troupe::tier
