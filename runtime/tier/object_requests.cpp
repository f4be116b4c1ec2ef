#include "runtime/tier/object_requests.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/object_store/object_store_checks.hpp"
#include "runtime/tier/history.hpp"
#include "runtime/tier/manifest.hpp"

namespace troupe::tier {

namespace {

/// With its folder. Null if the cluster has no such partition.
std::pair<const metadata::partition*, std::string> partition_with_key(const metadata::metadata_image& image,
                                                                      std::string_view key) {
  auto next_name = [&key] {
    auto name = key.substr(0, key.find('/'));
    key.remove_prefix(std::min(key.size(), name.size() + 1));
    return name;
  };
  const auto cluster = next_name();
  const auto topic = topic_id::parse(next_name());
  const auto number = strings::to_number<std::int32_t>(next_name());
  if (cluster != image.cluster_id() || !topic || !number)
    return {};
  const topic_partition name{*topic, partition_id{*number}};
  return {image.find_partition(name), partition_folder(cluster, name)};
}

} // namespace

std::string attaching_folder(std::string_view cluster_id) { return cluster_folder(cluster_id) + "attaching/"; }

std::string saved_offsets_key(std::string_view cluster_id, std::uint64_t generation) {
  return attaching_folder(cluster_id) + std::to_string(generation) + ".json";
}

std::string kept_topic_key(std::string_view cluster_id, std::uint64_t generation, topic_id topic) {
  return attaching_folder(cluster_id) + std::to_string(generation) + ".kept." + topic.to_string();
}

std::optional<topic_id> kept_topic_of(std::string_view cluster_id, std::uint64_t generation, std::string_view key) {
  const auto topic = topic_id::parse(key.substr(key.rfind('.') + 1));
  if (!topic || key != kept_topic_key(cluster_id, generation, *topic))
    return std::nullopt;
  return *topic;
}

node_id writer_of_key(const metadata::metadata_image& image, const std::string& key, node_id self) {
  const auto* partition = partition_with_key(image, key).first;
  return partition && partition->leader != metadata::no_leader ? partition->leader : self;
}

bool may_write_key(const metadata::metadata_image& image, const std::string& key, std::string_view content) {
  const auto [partition, folder] = partition_with_key(image, key);
  if (!partition) {
    const auto generation = image.store_ownership().generation;
    return key == claim_key(image.cluster_id(), {generation, image.store_writer()})
           || key == saved_offsets_key(image.cluster_id(), generation)
           || kept_topic_of(image.cluster_id(), generation, key).has_value();
  }
  const auto& state = *partition->tier;
  if (auto id = id_of(folder, key))
    return id->sequence == state.sequence + 1 && writer_of(*id) == image.store_writer();
  return key == head_key(folder, state) && content == encode_head(state).view();
}

bool may_remove_key(const metadata::metadata_image& image, const std::string& key) {
  const auto [partition, folder] = partition_with_key(image, key);
  if (!partition)
    return objects::is_valid_key(key) && key.starts_with(cluster_folder(image.cluster_id()))
           && !claim_of(image.cluster_id(), key);
  const auto head = head_name_of(folder, key);
  return is_unknown(folder, *partition->tier, image.store_writer(), key)
         || (head && head->sequence < partition->tier->sequence);
}

} // namespace troupe::tier
