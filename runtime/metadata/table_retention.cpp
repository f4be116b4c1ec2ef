#include "runtime/metadata/table_retention.hpp"

#include "runtime/metadata/configs/config_option.hpp"

namespace troupe::metadata {

std::vector<record> table_retention_records(const metadata_image& image, const config_overrides& before,
                                            const config_overrides& after) {
  const auto tables_of = [](const config_overrides& actor) {
    const auto found = actor.find("tables");
    return found == actor.end() ? std::vector<std::string_view>{} : split_list(found->second);
  };
  std::vector<record> records;
  for (const auto name : tables_of(after))
    if (const auto* table = image.find_topic(name); table != nullptr && !table->is_mirror()
                                                    && !chooses_retention(table->configs)
                                                    && !std::ranges::contains(tables_of(before), name))
      records.emplace_back(topic_config_record{table->id, "retention.ms", "-1"});
  return records;
}

} // namespace troupe::metadata
