// The encodings that all versions of the checkpoint share.
#pragma once

#include "runtime/base/cursor.hpp"
#include "runtime/storage/checkpoint.hpp"

namespace troupe::storage::checkpoint_fields {

constexpr std::uint32_t incremental_version = 5;
/// Magic, version, the size of the body, and a checksum.
constexpr std::size_t checkpoint_header_size = 8 + 4 + 8 + 4;

std::string incremental_header(std::uint64_t body_bytes, std::uint32_t body_checksum);
/// Whether a file that begins like this claims that version.
bool is_incremental(std::string_view file);

template <class Id>
void put(write_cursor& out, Id id) {
  out.number(id.value());
}

template <class Id>
Id get(read_cursor& in) {
  return Id{in.number<typename Id::rep>()};
}

void put_name(write_cursor& out, const topic_partition& name);
topic_partition get_name(read_cursor& in);
void put_segments(write_cursor& out, const std::vector<segment_info>& segments);
std::vector<segment_info> get_segments(read_cursor& in, std::uint32_t version);
void put_epochs(write_cursor& out, const std::vector<epoch_start>& epochs);
std::vector<epoch_start> get_epochs(read_cursor& in);
void put_compacted(write_cursor& out, const std::vector<compaction_mark>& marks);
std::vector<compaction_mark> get_compacted(read_cursor& in);

} // namespace troupe::storage::checkpoint_fields
