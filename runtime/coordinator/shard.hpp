// The contract between a coordinator's pure core and the shard that runs it. A shard is the state stored in one
// partition of an internal topic.
//
//     replay(record)...  loaded(now)     rebuild the state from the log
//     command            -> writes       each is appended atomically, in order
//     written(write)     -> replies      a reply waits for the commit of the records that it depends on
//     tick(now)                          timeouts
//
// A write is either committed or refused. If its outcome is unknown, the core is discarded and a new one is loaded.
#pragma once

#include "runtime/base/types.hpp"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe::coordinator {

constexpr std::int64_t no_deadline_ms = std::numeric_limits<std::int64_t>::max();

/// A record read from the log. The views are valid during the call only.
struct logged_record {
  std::string_view key;
  std::optional<std::string_view> value;    ///< nothing: a tombstone
  producer_id transaction = no_producer_id; ///< set if the record is pending until this producer's next marker
};

/// A transaction marker in the shard's own partition.
struct logged_marker {
  producer_id producer;
  bool is_commit = false;
};

/// Names a request that waits for its answer.
using ticket = std::uint64_t;

/// The time, by the clock that never goes back and by the one that people read.
struct moment {
  std::int64_t ms = 0;
  timestamp_ms wall;
  std::int64_t doubt_ms = 0; ///< by so much `wall` may be ahead

  timestamp_ms expiry_wall() const { return wall - doubt_ms; }
};

/// Adds a delay chosen by a client or an operator without overflow. A negative delay counts as none.
constexpr std::int64_t time_after(std::int64_t time_ms, std::int64_t delay_ms) {
  constexpr std::int64_t century_ms = 100LL * 365 * 24 * 60 * 60 * 1000;
  return time_ms + std::clamp<std::int64_t>(delay_ms, 0, century_ms);
}

/// Names a batch on its way to the log.
using write_id = std::uint64_t;

struct encoded_record {
  std::vector<char> key;
  std::optional<std::vector<char>> value;
};

/// The partition of an internal topic that stores a key: where Kafka puts it.
std::int32_t partition_of(std::string_view key, std::int32_t partitions) noexcept;

} // namespace troupe::coordinator
