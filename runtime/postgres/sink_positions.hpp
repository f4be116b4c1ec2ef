// How far a sink's instance has written each partition. The database commits this with the rows, before Troupe commits
// its offsets. So after a failure Troupe repeats some records, and the sink skips them:
//
//     first  <=  Troupe's committed offset  ...  repeated records  ...  next
#pragma once

#include <troupe/error.hpp>

#include <functional>
#include <map>
#include <optional>

namespace troupe::postgres {

struct sink_partition {
  std::string topic;
  std::int32_t partition = 0;

  /// "orders-3"
  std::string to_string() const { return topic + '-' + std::to_string(partition); }
  friend auto operator<=>(const sink_partition&, const sink_partition&) = default;
};

struct sink_position {
  std::int64_t first = 0;     ///< Troupe's committed offset at the last write; it repeats nothing below
  std::int64_t next = 0;      ///< every record below is written or refused
  std::int64_t newest_ms = 0; ///< the highest timestamp of those records
  /// The errors of the refused records from `first` on, by offset. Troupe may not have committed their dead letters.
  std::map<std::int64_t, std::string> refused{};

  bool covers(std::int64_t offset) const { return offset < next; }
  /// Whether a covered offset now has a record that the sink has never seen, as after a restore of its topic.
  bool is_contradicted_by(std::int64_t timestamp_ms) const { return timestamp_ms > newest_ms; }
  /// Before records are added.
  void note_commit(std::int64_t committed_offset);
  void add(std::int64_t offset, std::int64_t timestamp_ms);

  friend bool operator==(const sink_position&, const sink_position&) = default;
};

using sink_positions = std::map<sink_partition, sink_position>;

/// A JSON array.
std::string encode_sink_positions(const sink_positions& positions);
/// Error: malformed.
result<sink_positions> decode_sink_positions(std::string_view json);

/// What Troupe has committed for a partition that the instance reads.
struct sink_commit {
  std::int64_t offset = 0;
  std::int64_t written = 0; ///< sink_position::next at that time. `offset` may be higher, by transaction markers.
};

/// Why the sink must not continue, with the remedy. Nothing if neither side has gone back to an earlier position.
std::optional<std::string> sink_position_problem(const sink_positions& in_database,
                                                 const std::map<sink_partition, sink_commit>& in_troupe,
                                                 const std::string& actor);
/// The same for a partition that has gone back in Troupe.
std::string rewound_input_problem(const sink_partition& input, const sink_position& in_database,
                                  const std::string& actor);

} // namespace troupe::postgres
