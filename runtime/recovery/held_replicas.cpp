#include "runtime/recovery/held_replicas.hpp"

#include "runtime/metadata/node_list.hpp"
#include "runtime/storage/segment/segment_files.hpp"

#include <charconv>

namespace troupe::recovery {

namespace {

std::vector<std::string> names_in(storage::file_system& fs, const std::string& directory) {
  return fs.list(directory).value_or(std::vector<std::string>{});
}

void add_stored_replicas(storage::file_system& fs, const std::string& directory, const topic_id& topic,
                         replica_names& held) {
  for (const auto& folder : names_in(fs, storage::topic_directory(directory, topic))) {
    std::int32_t number = -1;
    std::from_chars(folder.data(), folder.data() + folder.size(), number);
    const topic_partition name{topic, partition_id{number}};
    if (std::ranges::any_of(names_in(fs, storage::partition_directory(directory, name)),
                            [](const auto& file) { return storage::segment_of_file(file, ".log").has_value(); }))
      held[name];
  }
}

} // namespace

bool is_assigned(const metadata::metadata_image& image, const topic_partition& name, node_id node) {
  const auto* partition = image.find_partition(name);
  return partition && metadata::contains(partition->replicas, node);
}

replica_names held_replicas(storage::file_system& fs, const std::vector<std::string>& directories,
                            const metadata::metadata_image& own, node_id node) {
  replica_names held;
  for (const auto& directory : directories)
    for (const auto& folder : names_in(fs, directory + "/topics"))
      if (auto topic = topic_id::parse(folder))
        add_stored_replicas(fs, directory, *topic, held);
  own.for_each_topic([&](const metadata::topic& topic) {
    for (topic_partition name{topic.id, partition_id{0}}; topic.find_partition(name.partition); ++name.partition)
      if (held.contains(name) || is_assigned(own, name, node))
        held[name] = topic.name;
  });
  return held;
}

} // namespace troupe::recovery
