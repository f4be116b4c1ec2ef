// Where a stream of events continues, and the id of an event, which spells that out. Pure.
//
//     event id = topic id { "." next offset [ "-" leader epoch ] }        one for each partition, in their order
#pragma once

#include "runtime/base/types.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::http_listener {

constexpr std::size_t stream_partitions_max = 1'000;

struct partition_point {
  offset next{0};
  /// The record before `next` has this epoch or an earlier one. If it is unknown, any log with that offset will do.
  leader_epoch epoch = no_leader_epoch;

  /// Whether a log has lost records before this point if it has `other` at an offset before it.
  bool precedes_epoch(leader_epoch other) const noexcept { return epoch != no_leader_epoch && epoch < other; }
  bool operator==(const partition_point&) const = default;
};

struct stream_position {
  topic_id topic;
  std::vector<partition_point> points; ///< further partitions are at offset 0

  partition_point point(partition_id partition) const noexcept;
  offset at(partition_id partition) const noexcept { return point(partition).next; }
  void set(partition_id partition, partition_point to);
  /// Like set(), but never backwards, and it does not forget the epoch of an offset that stays.
  void advance(partition_id partition, partition_point to);
  bool operator==(const stream_position&) const = default;
};

/// The partitions in which `ahead` is beyond `behind`.
std::vector<partition_id> partitions_ahead(const stream_position& ahead, const stream_position& behind);
/// The offsets by which it is beyond, over all of those. A client can name any offset, so an integer could overflow.
double offsets_ahead(const stream_position& ahead, const stream_position& behind) noexcept;
/// In each partition, the lower of the two. At equal offsets, it is `one`.
stream_position earliest_of(stream_position one, const stream_position& other);
/// Whether a consumer that starts at `start` reads all that follows `wanted`, and shows whether the log still has what
/// precedes it: by the epochs of the records in between, or else because the leader checks the epoch of `start`.
bool leads_to(const stream_position& start, const stream_position& wanted) noexcept;

/// A node of 0.9.0 refuses an id with epochs.
enum class id_format : std::uint8_t { offsets, offsets_and_epochs };

void append_event_id(const stream_position& position, std::string& out,
                     id_format format = id_format::offsets_and_epochs);
std::optional<stream_position> parse_event_id(std::string_view text);

} // namespace troupe::http_listener
