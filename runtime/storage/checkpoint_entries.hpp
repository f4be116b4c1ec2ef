// The body of an incremental checkpoint: a sequence of entries, each of which changes what the earlier ones say. Pure.
// Its grammar is in docs/design/formats.md.
#pragma once

#include "runtime/storage/checkpoint.hpp"
#include "runtime/storage/disk_orders.hpp"

namespace troupe::storage {

enum class checkpoint_entry : std::uint8_t {
  whole_partition = 1,
  changed_partition,
  erase_partition,
  add_removed,
  erase_removed,
  add_garbage,
  erase_garbage,
};

std::string encode_entry(checkpoint_entry kind, const topic_partition& name, std::string_view payload = {});
std::string encode_entry(checkpoint_entry kind, const segment_garbage& garbage);
/// With `only`, other partitions are left out. errc::corrupt for invalid input.
result<checkpoint> decode_checkpoint_entries(std::string_view body, const topic_partition* only = nullptr);

/// Encodes the entries of one partition, and keeps those that a new file needs.
class partition_entries {
public:
  /// Returns the entry that leads from the previous state to this one. `changes` is as in flush_request.
  std::string update(const topic_partition& name, const partition_checkpoint& state,
                     const std::optional<checkpoint_changes>& changes);

  std::string_view entries() const noexcept { return {entries_.data(), entries_.size()}; }

private:
  void merge(const topic_partition& name);
  void start_with(std::string_view whole);

  std::vector<char> entries_;     ///< a whole entry, and the changes since
  std::int64_t credit_bytes_ = 0; ///< for changes, until they are merged
  offset flushed_end_ = no_offset;
  std::vector<segment_info> segments_;
  std::vector<epoch_start> epochs_;
};

} // namespace troupe::storage
