// The latest value of each key of a topic. One loader writes it, and all instances of an actor on the node read it.
#pragma once

#include <troupe/error.hpp>
#include <troupe/record_batch.hpp>

#include <map>
#include <memory>
#include <shared_mutex>
#include <unordered_map>
#include <vector>

namespace troupe::worker {

/// Thread-safe.
class shared_table {
public:
  shared_table(std::string topic, std::size_t max_bytes, bool is_compacted = false)
      : topic_(std::move(topic)), max_bytes_(max_bytes), is_compacted_(is_compacted) {}

  const std::string& topic() const noexcept { return topic_; }
  /// Fails once the table has missed a record.
  result<std::optional<std::string>> get(std::string_view key) const;
  std::size_t size() const;
  std::size_t size_bytes() const;

  /// Ignores records without a key. Error: no_space, with a complete message; every later call has it too.
  result<void> apply(const client::record_batch& records);
  /// The partition has no further record before `next`.
  void note_end(partition_id partition, offset next);
  /// Every partition has been read to its end.
  void note_loaded();
  /// Where a partition is to be read from; nothing: its start.
  std::optional<offset> next(partition_id partition) const;

private:
  struct key_hash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  struct row {
    std::string value;
    timestamp_ms timestamp;
    partition_id partition;
  };

  using row_map = std::unordered_map<std::string, row, key_hash, std::equal_to<>>;

  void note_deletion(std::string_view key, row deletion);

  const std::string topic_;
  const std::size_t max_bytes_;
  const bool is_compacted_;
  mutable std::shared_mutex mutex_;
  row_map rows_;
  /// The latest ones, because another partition may still bring an older row. When they reach their limit, they replace
  /// older_deletions_.
  row_map deletions_;
  row_map older_deletions_;
  std::size_t deletions_bytes_ = 0;
  std::size_t deletions_max_bytes_ = max_bytes_ / 2;
  std::map<partition_id, offset> positions_;
  std::size_t size_bytes_ = 0;
  result<void> is_complete_;
};

using shared_tables = std::vector<std::shared_ptr<const shared_table>>;

} // namespace troupe::worker
