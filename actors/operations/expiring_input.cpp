#include "actors/operations/expiring_input.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/start_point.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/topic_config.hpp"

#include <algorithm>

namespace troupe::operations {

namespace {

/// Empty unless the topic deletes records by the age of their timestamps.
std::optional<std::int64_t> retention_by_timestamp_ms(admin_client& admin, const std::string& topic) {
  std::map<std::string, std::string, std::less<>> configs;
  for (const auto& entry : admin.describe_configs({.name = topic}).value_or(std::vector<admin_client::config_entry>{}))
    configs[entry.name] = entry.value.value_or("");
  const auto retention_ms = strings::to_number<std::int64_t>(configs["retention.ms"]).value_or(-1);
  const auto deletes = configs["cleanup.policy"].find("delete") != std::string::npos;
  const auto counts_from_write = configs[std::string{metadata::retention_from_key}] == metadata::retention_from_write;
  if (retention_ms < 0 || !deletes || counts_from_write)
    return std::nullopt;
  return retention_ms;
}

bool is_near_expiry(admin_client& admin, const std::string& topic, const admin_client::partition_offsets& positions) {
  const auto retention_ms = retention_by_timestamp_ms(admin, topic);
  const auto now_ms = admin_requests::wall_ms_of(admin);
  if (!retention_ms || *retention_ms / 2 >= now_ms)
    return false;
  const auto starts = admin.list_offsets(topic, admin_client::earliest);
  const auto described = admin.describe_topic(topic);
  if (!starts || !described)
    return false;
  const admin_requests::start_point halfway{admin_requests::start_point::kind::at_time, now_ms - *retention_ms / 2};
  const auto recent = admin_requests::resolve_start(admin, *described, halfway, true);
  return recent && std::ranges::any_of(positions, [&](const auto& one) {
           const auto& [partition, next] = one;
           return starts->contains(partition) && recent->contains(partition)
                  && std::max(next, starts->at(partition)) < recent->at(partition);
         });
}

} // namespace

std::vector<std::string> topics_near_expiry(admin_client& admin, const admin_client::topic_offsets& positions) {
  std::vector<std::string> topics;
  for (const auto& [topic, partitions] : positions)
    if (is_near_expiry(admin, topic, partitions))
      topics.push_back(topic);
  return topics;
}

} // namespace troupe::operations
