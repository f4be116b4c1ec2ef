#include "runtime/storage/scan/scan_state.hpp"

#include "runtime/base/checksum_trailer.hpp"
#include "runtime/base/cursor.hpp"

namespace troupe::storage {

namespace {

constexpr std::uint32_t scan_state_marker = 0x54534301; // "TSC" and the version

void write_scan_place(write_cursor& out, const topic_partition& partition, const offset_range& range) {
  for (auto byte : partition.topic.bytes)
    out.number(byte);
  out.number(partition.partition.value());
  out.number(range.from.value());
  out.number(range.end.value());
}

std::pair<topic_partition, offset_range> read_scan_place(read_cursor& in) {
  topic_partition partition;
  for (auto& byte : partition.topic.bytes)
    byte = in.number<std::uint8_t>();
  partition.partition = partition_id{in.number<std::int32_t>()};
  return {partition, {offset{in.number<std::int64_t>()}, offset{in.number<std::int64_t>()}}};
}

} // namespace

std::string encode_scan_state(const scan_state& state) {
  std::vector<char> content;
  write_cursor out{content};
  out.number(scan_state_marker);
  out.number(state.started_at.value());
  out.number(state.completed_at.value());
  out.number(state.checked_bytes);
  out.number<std::uint8_t>(state.partition.has_value());
  if (state.partition)
    write_scan_place(out, *state.partition, state.left);
  for (auto& [partition, range] : state.corrupt)
    write_scan_place(out, partition, range);
  append_checksum_trailer(content);
  return {content.begin(), content.end()};
}

result<scan_state> decode_scan_state(std::string_view content) {
  if (content.size() < checksum_trailer_bytes)
    return fail(errc::corrupt, "the file is truncated");
  read_cursor in{content.substr(0, content.size() - checksum_trailer_bytes)};
  if (!has_checksum_trailer(content, content.size()))
    return fail(errc::corrupt, "checksum mismatch");
  if (in.number<std::uint32_t>() != scan_state_marker)
    return fail(errc::corrupt, "unknown format");
  scan_state state{timestamp_ms{in.number<std::int64_t>()}, timestamp_ms{in.number<std::int64_t>()}};
  state.checked_bytes = in.number<std::uint64_t>();
  if (in.number<std::uint8_t>() != 0)
    std::tie(state.partition, state.left) = read_scan_place(in);
  while (in.remaining() > 0)
    state.corrupt.insert(read_scan_place(in));
  if (!in.ok())
    return fail(errc::corrupt, "the file is truncated");
  return state;
}

} // namespace troupe::storage
