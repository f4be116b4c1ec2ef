#include "runtime/storage/segment/segment_files.hpp"

#include "runtime/base/strings.hpp"

namespace troupe::storage {

namespace {

constexpr std::size_t base_offset_digits = 20;

std::string file_stem(segment_name name) {
  auto stem = strings::zero_padded(std::to_string(name.base.value()), base_offset_digits);
  return name.revision == 0 ? stem : stem + "." + std::to_string(name.revision);
}

} // namespace

std::string topic_directory(const std::string& directory, const topic_id& topic) {
  return directory + "/topics/" + topic.to_string();
}

std::string partition_directory(const std::string& directory, const topic_partition& partition) {
  return topic_directory(directory, partition.topic) + "/" + std::to_string(partition.partition.value());
}

std::string segment_path(const std::string& directory, const topic_partition& partition, segment_name name) {
  return partition_directory(directory, partition) + "/" + file_stem(name) + ".log";
}

std::string index_path(const std::string& directory, const topic_partition& partition, segment_name name) {
  return partition_directory(directory, partition) + "/" + file_stem(name) + ".index";
}

std::string new_segment_path(const std::string& directory, const topic_partition& partition, segment_name name) {
  return segment_path(directory, partition, name) + ".new";
}

std::string new_index_path(const std::string& directory, const topic_partition& partition, segment_name name) {
  return index_path(directory, partition, name) + ".new";
}

std::optional<segment_name> segment_of_file(std::string_view file_name, std::string_view suffix) {
  if (file_name.size() < base_offset_digits + suffix.size() || !file_name.ends_with(suffix))
    return std::nullopt;
  file_name.remove_suffix(suffix.size());
  auto base = strings::to_number<std::int64_t>(file_name.substr(0, base_offset_digits));
  if (!base || *base < 0)
    return std::nullopt;
  auto rest = file_name.substr(base_offset_digits);
  if (rest.empty())
    return segment_name{offset{*base}};
  auto revision = rest.front() == '.' ? strings::to_number<std::uint32_t>(rest.substr(1)) : std::nullopt;
  if (!revision || *revision == 0 || rest[1] == '0')
    return std::nullopt;
  return segment_name{offset{*base}, *revision};
}

} // namespace troupe::storage
