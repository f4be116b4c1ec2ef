// Records as the text of HTTP bodies and of server-sent events. Pure.
//
//     event id = topic id { "." next offset }        one offset for each partition, in their order
#pragma once

#include <troupe/record_batch.hpp>

namespace troupe::http_listener {

constexpr std::size_t stream_partitions_max = 1'000;

/// Where a stream continues. Partitions beyond `offsets` are read from their beginning.
struct stream_position {
  topic_id topic;
  std::vector<std::int64_t> offsets;

  void set(partition_id partition, offset next);
  auto operator<=>(const stream_position&) const = default;
};

void append_event_id(const stream_position& position, std::string& out);
std::optional<stream_position> parse_event_id(std::string_view text);

/// Three lines, whatever the record holds: the id, the record as a JSON object, and an empty one.
void append_record_event(const stream_position& after, partition_id partition, const client::received_record& record,
                         std::string& out);

/// JSON for a JSON object or array, plain text for any other UTF-8, and otherwise binary.
std::string_view content_type_of(std::string_view value);

/// The lines that are not blank, without their line ends or a byte order mark. It stops after `max` + 1 of them.
std::vector<std::string_view> record_lines(std::string_view body, std::size_t max);

} // namespace troupe::http_listener
