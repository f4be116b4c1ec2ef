#include "runtime/metadata/controller/output_retention.hpp"

#include "runtime/metadata/configs/topic_config.hpp"

#include <algorithm>
#include <set>

namespace troupe::metadata {

namespace {

/// Reads the stored keys, because parsing every definition would slow down the creation of topics.
std::vector<std::string_view> topics_written_by(const config_overrides& actor) {
  std::vector<std::string_view> topics;
  for (const auto* key : {"outputs", "dead.letter.topic"})
    if (const auto found = actor.find(key); found != actor.end())
      std::ranges::copy(split_list(found->second), std::back_inserter(topics));
  return topics;
}

std::vector<record> retention_records(const metadata_image& image, const std::set<std::string_view>& topics) {
  std::vector<record> records;
  for (const auto name : topics)
    if (const auto* output = image.find_topic(name); output && !output->configs.contains(retention_from_key))
      records.emplace_back(
          topic_config_record{output->id, std::string{retention_from_key}, std::string{retention_from_write}});
  return records;
}

} // namespace

config_overrides with_output_retention(const metadata_image& image, std::string_view topic_name,
                                       config_overrides configs) {
  const auto writes_to_topic = [topic_name](const auto& actor) {
    return std::ranges::count(topics_written_by(actor.value), topic_name) > 0;
  };
  if (image.level() >= metadata_level::retention_from_write && std::ranges::any_of(image.actors(), writes_to_topic))
    configs.emplace(retention_from_key, retention_from_write);
  return configs;
}

std::vector<record> output_retention_records(const metadata_image& image, const config_overrides& actor) {
  return retention_records(image, {std::from_range, topics_written_by(actor)});
}

std::vector<record> output_retention_records(const metadata_image& image) {
  std::set<std::string_view> names;
  for (const auto& [name, configs] : image.actors())
    names.insert_range(topics_written_by(configs));
  return retention_records(image, names);
}

} // namespace troupe::metadata
