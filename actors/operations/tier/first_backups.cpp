#include "actors/operations/tier/first_backups.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/number_text.hpp"
#include "runtime/metadata/configs/tier_config.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/wire/describe_log_dirs.hpp"

#include <algorithm>

namespace troupe::operations {

namespace {

/// The topics that do not use the store yet, and have not opted out.
result<std::set<std::string>> topics_gaining_backups(admin_client& admin, const admin_requests::tier_overview& stored) {
  auto topics = admin.list_topics();
  if (!topics)
    return fail(std::move(topics));
  std::set<std::string> names;
  for (const auto& topic : *topics) {
    if (stored.topics.contains(topic.name) || !metadata::traits_of(topic.name).is_backed_up)
      continue;
    auto configs = admin.describe_configs({.name = topic.name});
    if (!configs)
      return fail(std::move(configs));
    const auto disabled = std::ranges::find(*configs, "remote.log.copy.disable", &admin_client::config_entry::name);
    if (disabled == configs->end() || !metadata::to_flag(disabled->value.value_or("")))
      names.insert(topic.name);
  }
  return names;
}

/// Counts the largest replica of each partition.
result<std::int64_t> size_of_topics(admin_client& admin, const std::set<std::string>& names) {
  auto brokers = admin.live_brokers();
  if (!brokers)
    return fail(std::move(brokers));
  std::map<std::pair<std::string, std::int32_t>, std::int64_t> sizes;
  for (const auto broker : *brokers) {
    wire::describe_log_dirs_request of_all_topics;
    of_all_topics.topics.reset();
    auto response = admin.call_broker<wire::describe_log_dirs_response>(broker, of_all_topics);
    if (!response)
      return fail(std::move(response));
    if (response->error_code != 0)
      return fail(errc::permission_denied, "broker " + std::to_string(broker) + " does not describe its logs");
    for (const auto& directory : response->results)
      for (const auto& topic : directory.topics)
        for (const auto& one : topic.partitions) {
          auto& size_bytes = sizes[{topic.name, one.partition_index}];
          size_bytes = std::max(size_bytes, one.partition_size);
        }
  }
  std::int64_t total_bytes = 0;
  for (const auto& [partition, size_bytes] : sizes)
    if (names.contains(partition.first))
      total_bytes += size_bytes;
  return total_bytes;
}

} // namespace

std::string first_backups_text(admin_client& admin) {
  const auto stored = admin_requests::describe_tiers(admin, std::nullopt);
  if (!stored && stored.error() == errc::invalid_config)
    return {};
  const auto names = stored.and_then([&](const auto& overview) { return topics_gaining_backups(admin, overview); });
  const auto size_bytes = names.and_then([&](const auto& all) { return size_of_topics(admin, all); });
  const auto first_upload = size_bytes ? "about " + bytes_for_people(static_cast<double>(*size_bytes)) + " of "
                                             + counted(names->size(), "topic")
                                       : "an unknown amount (" + sentence_of(size_bytes.error()) + ')';
  return "after the upgrade, every topic has a backup in the object store. The brokers first upload " + first_upload
         + ", and then every new record. To leave a topic out, set remote.log.copy.disable=true on it";
}

} // namespace troupe::operations
