// The folder `set-aside` of a data directory keeps the records that a node removes without a request or a retention
// rule.
//
//   set-aside/<time>-<number>/reason      one line of text, written last
//   set-aside/<time>-<number>/refill      of a refilled replica only: the leader epoch in which it was emptied
//   set-aside/<time>-<number>/topics/...  segments as in a data directory, so `troupe log dump` reads them
#pragma once

#include "runtime/storage/disk_orders.hpp"
#include "runtime/storage/fs/file_system.hpp"

namespace troupe::storage {

constexpr std::int64_t aside_retention_ms = 86'400'000;

struct aside_entry {
  std::string path;
  timestamp_ms time;
  std::string reason{}; ///< empty while it is being written
  std::uint64_t size_bytes = 0;
  /// The replica and the leader epoch, if this is the old log of a refill.
  std::optional<std::pair<topic_partition, leader_epoch>> refill{};
};

/// Durable on return. Returns the entry's path, which is empty if there were no records. Whole segments are linked, so
/// they must be unlinked afterwards, not overwritten.
result<std::string> set_aside(file_system& fs, const std::string& directory, const aside_request& request,
                              std::uint64_t disk_reserve_bytes);

/// Names the topics. errc::not_found unless `entry` is the path of a complete entry.
result<std::string> aside_reason(file_system& fs, const std::string& entry);

/// The oldest first. Complete entries are taken from `known`, and not read again.
result<std::vector<aside_entry>> list_aside(file_system& fs, const std::string& directory,
                                            const std::vector<aside_entry>& known = {});

} // namespace troupe::storage
