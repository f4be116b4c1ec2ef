#include "runtime/metadata/table_retention.hpp"

#include "runtime/metadata/configs/config_option.hpp"

#include <set>

namespace troupe::metadata {

namespace {

std::vector<std::string_view> tables_of(const config_overrides& actor) {
  const auto found = actor.find("tables");
  return found == actor.end() ? std::vector<std::string_view>{} : split_list(found->second);
}

std::vector<record> endless_retention_records(const metadata_image& image, const std::set<std::string_view>& tables) {
  std::vector<record> records;
  for (const auto name : tables)
    if (const auto* table = image.find_topic(name);
        table != nullptr && !table->is_mirror() && !chooses_retention(table->configs))
      records.emplace_back(topic_config_record{table->id, "retention.ms", "-1"});
  return records;
}

} // namespace

std::vector<record> table_retention_records(const metadata_image& image, const config_overrides& before,
                                            const config_overrides& after) {
  std::set<std::string_view> added{std::from_range, tables_of(after)};
  for (const auto name : tables_of(before))
    added.erase(name);
  return endless_retention_records(image, added);
}

std::vector<record> table_retention_records(const metadata_image& image) {
  std::set<std::string_view> tables;
  for (const auto& [name, configs] : image.actors())
    tables.insert_range(tables_of(configs));
  return endless_retention_records(image, tables);
}

config_overrides with_table_retention(const metadata_image& image, std::string_view topic_name,
                                      config_overrides configs) {
  const auto reads_it = [&](const auto& actor) { return std::ranges::contains(tables_of(actor.value), topic_name); };
  if (image.level() >= metadata_level::retention_from_write && !chooses_retention(configs)
      && std::ranges::any_of(image.actors(), reads_it))
    configs.emplace("retention.ms", "-1");
  return configs;
}

} // namespace troupe::metadata
