#include "runtime/metadata/controller/feature_control.hpp"

#include "runtime/metadata/configs/dead_letter_config.hpp"
#include "runtime/metadata/configs/group_config.hpp"
#include "runtime/metadata/controller/output_retention.hpp"
#include "runtime/metadata/table_retention.hpp"

namespace troupe::metadata {

bool awaits_migration(const metadata_image& image) {
  return !image.cluster_id().empty() && image.level() < metadata_level::lowest_served;
}

std::vector<record> migration_records(const metadata_image& image, timestamp_ms now) {
  if (!awaits_migration(image))
    return {};
  std::vector<record> records{feature_level_record{std::string{metadata_version_feature}, lowest_served_level}};
  // Such a level keeps the time of a finished wait for the store. It would count as the start of an unfinished one, and
  // so shorten the wait after this cold start.
  auto own = image.store_ownership();
  if (image.level() < metadata_level::cleared_store_waits && own.owned_since > timestamp_ms{0}) {
    own.owned_since = now;
    records.emplace_back(store_ownership_record{std::move(own)});
  }
  return records;
}

void feature_control::connected(node_id node, feature_ranges supported) {
  announced_[node] = std::move(supported);
  connected_.insert(node);
}

std::optional<std::string> feature_control::objection_to(const metadata_image& image,
                                                         const feature_update& update) const {
  if (!supported_features().contains(update.feature))
    return "the active controller does not know this feature";
  if (update.kind < upgrade_kind::upgrade || update.kind > upgrade_kind::unsafe_downgrade)
    return "unknown upgrade type " + std::to_string(static_cast<int>(update.kind));
  auto current = level_of(image.features(), update.feature);
  if (update.level == current)
    return std::nullopt;
  if (update.level < current)
    return "level " + std::to_string(current) + " is finalized and cannot be downgraded";
  if (update.kind != upgrade_kind::upgrade)
    return "a downgrade cannot raise the level, which is " + std::to_string(current);
  auto members = connected_;
  members.insert(voters_.begin(), voters_.end());
  image.for_each_broker([&members](const broker& b) { members.insert(b.node); });
  for (auto node : members) {
    auto known = announced_.find(node);
    if (known == announced_.end())
      return "node " + std::to_string(node.value())
             + " is offline and its release is unknown: start it, or remove it from the cluster";
    if (auto mismatch = feature_mismatch(node, known->second, {{update.feature, update.level}}))
      return mismatch;
  }
  return std::nullopt;
}

std::vector<record> feature_control::bootstrap(const metadata_image& image) const {
  // A voter that has gone offline since the first election must not leave the cluster at the oldest level.
  auto known = *this;
  std::erase_if(known.voters_, [this](node_id node) { return !announced_.contains(node); });
  std::vector<record> records;
  for (const auto& [feature, range] : supported_features())
    for (auto level = range.max; level > level_of(image.features(), feature); --level)
      if (!known.objection_to(image, {feature, level})) {
        records.emplace_back(feature_level_record{feature, level});
        break;
      }
  return records;
}

result<std::vector<record>> feature_control::update(const metadata_image& image,
                                                    const std::vector<feature_update>& updates) const {
  constexpr std::size_t name_max_bytes = 200;
  feature_levels wanted; // of a feature that is named twice, the last level counts
  for (const auto& one : updates) {
    if (auto why = objection_to(image, one))
      return fail(errc::invalid_argument, "cannot set " + one.feature.substr(0, name_max_bytes) + " to "
                                              + std::to_string(one.level) + ": " + *why);
    wanted[one.feature] = one.level;
  }
  std::vector<record> records;
  for (const auto& [feature, level] : wanted)
    if (level != level_of(image.features(), feature))
      records.emplace_back(feature_level_record{feature, level});
  const auto new_level = static_cast<metadata_level>(level_of(wanted, std::string{metadata_version_feature}));
  if (image.level() < metadata_level::retention_from_write && new_level >= metadata_level::retention_from_write) {
    std::ranges::move(output_retention_records(image), std::back_inserter(records));
    std::ranges::move(table_retention_records(image), std::back_inserter(records));
  }
  // These groups must keep getting whole records, even if their topic later comes under Kafka's rules.
  if (has_kafka_dead_letters(wanted) && !has_kafka_dead_letters(image.features()))
    image.group_configs().for_each([&](const std::string& group, const config_overrides& configs) {
      if (!dead_letter_topic_of(configs).empty())
        records.emplace_back(group_config_record{group, std::string{dead_letter_copy_config}, "true"});
    });
  return records;
}

} // namespace troupe::metadata
