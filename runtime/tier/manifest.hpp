// The objects that describe a partition in the store: a head names a manifest, which lists data objects and pages of
// further data objects.
#pragma once

#include "runtime/storage/log/epoch_cache.hpp"
#include "runtime/tier/layout.hpp"
#include <troupe/error.hpp>

#include <memory>
#include <span>

namespace troupe::tier {

/// A data object, or a page that lists consecutive ones.
struct part {
  bool is_page = false;
  std::uint32_t folder = 0; ///< index into manifest::folders
  object_id id{};
  offset base;
  offset end;
  timestamp_ms max_timestamp = no_timestamp;
  timestamp_ms uploaded_at = no_timestamp;
  std::uint64_t data_bytes = 0;   ///< of the batches
  std::uint32_t footer_bytes = 0; ///< of a data object

  friend bool operator==(const part&, const part&) = default;
};

/// Consecutive parts, by offset.
using part_list = std::vector<part>;

/// A transaction that has records in the store, and its marker above the end.
struct unfinished_transaction {
  producer_id producer;
  producer_epoch epoch;
  offset first;
  bool commits = false;

  friend bool operator==(const unfinished_transaction&, const unfinished_transaction&) = default;
};

struct manifest {
  /// The partition's own folder and, after a restore, those of its sources. Entries are only ever appended.
  std::vector<std::string> folders{};
  part_list parts{};
  std::vector<storage::epoch_start> epochs{};
  offset compacted_end{0};                          ///< of the log, when this backup was begun
  std::vector<unfinished_transaction> unfinished{}; ///< since metadata.version 10

  std::string key_of(const part& one) const;
  /// Whether that unfinished transaction was committed; nothing if it is not listed.
  std::optional<bool> outcome_of(producer_id producer, offset first) const;
  bool covers(const metadata::tier_state& state) const {
    return !parts.empty() && parts.front().base <= state.start && parts.back().end >= state.end;
  }
  friend bool operator==(const manifest&, const manifest&) = default;
};

using manifest_ptr = std::shared_ptr<const manifest>;

/// The parts that end above `from`.
std::span<const part> parts_from(std::span<const part> parts, offset from);
/// A page's entry, without its id and folder. `parts` is not empty.
part summary_of(std::span<const part> parts);

bytes encode_manifest(const manifest& of);
bytes encode_page(std::span<const part> objects);
bytes encode_head(const metadata::tier_state& state);

// Errors: corrupt, wrong_format.
result<manifest> decode_manifest(std::string_view data);
/// Also checks the page against its `entry` in a manifest with that many folders.
result<part_list> decode_page(std::string_view data, const part& entry, std::size_t folders);
result<metadata::tier_state> decode_head(std::string_view data);

} // namespace troupe::tier
