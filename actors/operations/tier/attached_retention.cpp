#include "actors/operations/tier/attached_retention.hpp"

#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/tier/snapshot_writer.hpp"

namespace troupe::operations {

namespace {

/// `key` is retention.ms or retention.bytes. No limit, which is -1, becomes the largest one.
std::uint64_t retention_limit(const std::string& key, const metadata::topic_options& options) {
  return static_cast<std::uint64_t>(key == "retention.ms" ? options.retention_ms : options.retention_bytes);
}

std::uint64_t retention_limit(const std::string& key, const std::string& value) {
  return retention_limit(key, metadata::topic_defaults{}.resolve({{key, value}}));
}

std::string retention_value(std::uint64_t limit) { return std::to_string(static_cast<std::int64_t>(limit)); }

/// A topic that the store's history only compacts has no limit there, whatever its configs say.
std::optional<std::uint64_t> limit_in_store(const std::string& key, const metadata::topic* stored,
                                            const metadata::metadata_image& store) {
  if (stored == nullptr)
    return std::nullopt;
  const auto options = metadata::topic_defaults{}.resolve(
      stored->configs, {store.broker_configs(metadata::every_broker), store.broker_configs(tier::node_file_defaults)});
  return options.cleanup_delete ? retention_limit(key, options) : UINT64_MAX;
}

/// What a topic that sets no value gets afterwards.
std::optional<std::string> default_afterwards(const admin_client::config_entry& config,
                                              const attached_defaults& defaults) {
  if (const auto gained = defaults.gained.find(config.name); gained != defaults.gained.end())
    return gained->second;
  return config.source == admin_client::config_source::topic ? config.inherited : config.value;
}

} // namespace

std::vector<std::string> keep_longer_retention(const attached_topic& topic, const attached_defaults& defaults,
                                               metadata::config_overrides& wanted) {
  std::vector<std::string> notes;
  const auto policy = std::ranges::find(topic.configs, "cleanup.policy", &admin_client::config_entry::name);
  if (policy == topic.configs.end() || !policy->value)
    return notes;
  if (const auto next = default_afterwards(*policy, defaults);
      !wanted.contains(policy->name) && next != policy->value) {
    wanted[policy->name] = *policy->value;
    notes.push_back("topic '" + topic.name + "' gets its present cleanup.policy=" + *policy->value
                    + " as a config, because the store's default is " + next.value_or("another"));
  }
  if (policy->value->find("delete") == std::string::npos)
    return notes;
  for (const auto& one : topic.configs) {
    if ((one.name != "retention.ms" && one.name != "retention.bytes") || !one.value)
      continue;
    const auto on_disks = retention_limit(one.name, *one.value);
    const auto in_store = limit_in_store(one.name, topic.stored, defaults.store);
    const auto longer = std::max(on_disks, in_store.value_or(0));
    const auto planned = wanted.contains(one.name) ? wanted.at(one.name) : default_afterwards(one, defaults);
    const auto needs_config = !planned || retention_limit(one.name, *planned) < longer;
    if (needs_config)
      wanted[one.name] = retention_value(longer);
    const auto name = "topic '" + topic.name + "' ";
    if (in_store && *in_store != on_disks)
      notes.push_back(name + "has " + one.name + '=' + *one.value + " on the disks and " + retention_value(*in_store)
                      + " in the store, and the longer one applies" + (needs_config ? ", as a topic config" : ""));
    else if (needs_config && one.source != admin_client::config_source::topic)
      notes.push_back(name + "gets its present " + one.name + '=' + *one.value
                      + " as a config, because the store's default is shorter");
  }
  return notes;
}

} // namespace troupe::operations
