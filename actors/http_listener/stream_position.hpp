// Where a stream of events continues, and the id of an event, which spells that out. Pure.
//
//     event id = topic id { "." next offset }        one offset for each partition, in their order
#pragma once

#include "runtime/base/types.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::http_listener {

constexpr std::size_t stream_partitions_max = 1'000;

struct stream_position {
  topic_id topic;
  std::vector<std::int64_t> offsets; ///< further partitions are at offset 0

  offset at(partition_id partition) const noexcept;
  void set(partition_id partition, offset next);
  /// Like set(), but never backwards.
  void advance(partition_id partition, offset next);
  bool operator==(const stream_position&) const = default;
};

/// The partitions in which `ahead` is beyond `behind`.
std::vector<partition_id> partitions_ahead(const stream_position& ahead, const stream_position& behind);
/// The offsets by which it is beyond, over all of those. A client can name any offset, so an integer could overflow.
double offsets_ahead(const stream_position& ahead, const stream_position& behind) noexcept;
/// In each partition, the lower of the two.
stream_position earliest_of(stream_position one, const stream_position& other);

void append_event_id(const stream_position& position, std::string& out);
std::optional<stream_position> parse_event_id(std::string_view text);

} // namespace troupe::http_listener
