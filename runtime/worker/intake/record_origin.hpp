// Where a forwarded record came from. It is the record's last header in the repartition topic, which handlers do not
// see.
//
//     header troupe.at = (homes << 48 | lane << 40 | input << 32 | partition) | offset      both encoded as times are
#pragma once

#include "runtime/record/record_view.hpp"
#include "runtime/worker/state/state_order.hpp"

#include <algorithm>

namespace troupe::worker {

constexpr std::string_view origin_header = "troupe.at";
/// So many input partitions have a lane of their own, which keeps a commit's metadata below its default limit.
constexpr std::int32_t origin_lanes_max = 128;
/// The lane of records without an origin, and of those that are not merged by time.
constexpr std::int32_t unordered_lane = origin_lanes_max;

struct record_origin {
  std::int32_t lane = unordered_lane;
  std::uint8_t input = 0;  ///< the position of its topic among the actor's inputs
  std::uint16_t homes = 0; ///< the number of instances among which its key has chosen this one; 0: unknown
  std::int32_t partition = -1;
  std::int64_t offset = 0;

  bool operator==(const record_origin&) const = default;
};

inline std::string encode_origin(const record_origin& origin) {
  std::string value;
  append_time(value, std::int64_t{origin.homes} << 48 | std::int64_t{origin.lane} << 40
                         | std::int64_t{origin.input} << 32 | static_cast<std::uint32_t>(origin.partition));
  append_time(value, origin.offset);
  return value;
}

/// Reads the end of the encoded headers, so that it allocates nothing.
inline std::optional<record_origin> origin_of(const record::record_view& record) {
  constexpr auto size = origin_header.size() + 1 + 2 * time_bytes; // the value's length takes one byte
  const auto tail = record.raw_headers.substr(record.raw_headers.size() - std::min(size, record.raw_headers.size()));
  if (tail.size() < size || !tail.starts_with(origin_header))
    return std::nullopt;
  const auto place = read_time(tail, size - 2 * time_bytes);
  return record_origin{std::min<std::int32_t>(static_cast<std::uint8_t>(place >> 40), unordered_lane),
                       static_cast<std::uint8_t>(place >> 32), static_cast<std::uint16_t>(place >> 48),
                       static_cast<std::int32_t>(place), read_time(tail, size - time_bytes)};
}

} // namespace troupe::worker
