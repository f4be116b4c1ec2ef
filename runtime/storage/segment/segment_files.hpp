// Where a partition's files lie in a data directory, and how they are called. See docs/design/formats.md.
//
//   topics/<topic id>/<partition>/<base offset, 20 digits>.log      batches v2, one behind the other, zeros behind
//   topics/<topic id>/<partition>/<base offset, 20 digits>.index    see index_file.hpp
//
// What compaction wrote has its revision behind the base offset: "00000000000000000042.1.log".
#pragma once

#include "runtime/base/types.hpp"
#include "runtime/storage/log/log_types.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

std::string topic_directory(const std::string& directory, const topic_id& topic);
std::string partition_directory(const std::string& directory, const topic_partition& partition);
std::string segment_path(const std::string& directory, const topic_partition& partition, segment_name name);
std::string index_path(const std::string& directory, const topic_partition& partition, segment_name name);
/// Where compaction writes a segment that nobody knows yet, and its index.
std::string new_segment_path(const std::string& directory, const topic_partition& partition, segment_name name);
std::string new_index_path(const std::string& directory, const topic_partition& partition, segment_name name);

/// The segment of "00000000000000000042.log" (or another suffix); nothing if it is not such a name.
std::optional<segment_name> segment_of_file(std::string_view file_name, std::string_view suffix);

} // namespace troupe::storage
