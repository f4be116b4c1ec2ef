// Checks that the destination has the names, brokers and disk space for the mirrors.
#include "actors/admin_client/link_admin.hpp"
#include "actors/operations/link/check_steps.hpp"
#include "runtime/mirror/topic_plan.hpp"
#include "runtime/wire/create_topics.hpp"

#include <span>

namespace troupe::operations {

namespace {

constexpr std::size_t validated_topics_max = 500;

void check_name_conflict(link_check& check, const checked_topic& topic, const mirror::overview& mirrors) {
  const auto& name = topic.info.name;
  auto own = std::ranges::find(mirrors.topics, name, &wire::described_mirror::name);
  if (own == mirrors.topics.end() || own->source_topic_id != topic.info.id)
    check.add(finding_severity::error, "conflict", name,
              "this cluster has a topic of that name already: delete it, or use --exclude-topics");
  else
    check.add(finding_severity::note, "conflict", name, "link " + own->link + " has mirrored it already");
}

result<void> validate_mirrors(link_check& check, std::span<checked_topic*> topics) {
  wire::create_topics_request request{{}, check.destination.options().wire_timeout_ms(), true};
  for (const auto* topic : topics) {
    request.topics.push_back({topic->info.name,
                              static_cast<std::int32_t>(topic->info.partitions.size()),
                              check.settings.replication_factor,
                              {},
                              {}});
    for (const auto& [key, value] : mirror::plan_configs(topic->configs).configs)
      request.topics.back().configs.push_back({key, value});
  }
  auto response = check.destination.call_any<wire::create_topics_response>(request);
  if (!response)
    return fail(std::move(response));
  for (const auto& verdict : response->topics) {
    auto topic = std::ranges::find_if(topics, [&](const auto* one) { return one->info.name == verdict.name; });
    auto valid = kafka_result(verdict.error_code, verdict.error_message);
    if (!valid && is_denied(valid.error())) // the link itself needs no such permission
      check.add(finding_severity::warning, "permission", verdict.name,
                "cannot check that its mirror can be created: this needs Create in this cluster");
    else if (!valid)
      check.add(finding_severity::error, valid.error() == errc::invalid_replication_factor ? "brokers" : "mirror",
                verdict.name, "its mirror cannot be created: " + verdict.error_message.value_or(valid.error().detail));
    else if (topic != topics.end())
      (*topic)->replicas = std::max<std::int16_t>(verdict.replication_factor, 0);
  }
  return {};
}

void check_fewer_replicas(link_check& check, const checked_topic& topic) {
  if (topic.replicas == 0 || topic.info.partitions.empty())
    return;
  if (auto there = topic.info.partitions.front().replicas.size(); std::cmp_less(topic.replicas, there))
    check.add(finding_severity::warning, "brokers", topic.info.name,
              "the source has " + counted(there, "replica") + ", and the mirror would have "
                  + std::to_string(topic.replicas) + ": add brokers, or set --replicas");
}

using log_directories = std::vector<admin_client::log_directory>;

result<log_directories> read_log_directories(admin_client& admin) {
  auto cluster = admin.describe_cluster();
  if (!cluster)
    return fail(std::move(cluster));
  log_directories all;
  std::map<std::pair<std::string, std::int64_t>, std::int32_t> first_user;
  for (const auto& broker : cluster->brokers) {
    if (broker.is_fenced)
      continue;
    auto directories = admin.describe_log_directories(broker.id);
    if (!directories)
      return fail(std::move(directories));
    if (directories->empty()) // how Kafka before 3.2 refuses
      return fail(errc::permission_denied, "this needs Describe on the cluster");
    for (auto& one : *directories) {
      // Nodes of one host whose disks have the same size are taken to share one.
      if (first_user.try_emplace({broker.host, one.total_bytes}, broker.id).first->second != broker.id)
        one.usable_bytes = 0;
      all.push_back(std::move(one));
    }
  }
  return all;
}

/// Of the largest replica of each partition.
std::int64_t stored_bytes(const log_directories& directories, const std::string& topic) {
  std::map<partition_id, std::int64_t> largest;
  for (const auto& directory : directories)
    if (auto found = directory.replica_bytes.find(topic); found != directory.replica_bytes.end())
      for (auto [partition, size] : found->second)
        largest[partition] = std::max(largest[partition], size);
  std::int64_t sum = 0;
  for (auto [partition, size] : largest)
    sum += size;
  return sum;
}

} // namespace

result<void> check_new_mirrors(link_check& check) {
  auto existing = list_topics_by_name(check.destination);
  if (!existing)
    return fail(std::move(existing));
  std::vector<std::string> taken;
  std::vector<checked_topic*> fresh;
  for (auto& topic : check.topics) {
    topic.is_new = !existing->contains(topic.info.name);
    if (topic.is_new)
      fresh.push_back(&topic);
    else
      taken.push_back(topic.info.name);
  }
  auto mirrors = admin_requests::describe_links(check.destination, {.topics = taken});
  if (!mirrors)
    return fail(std::move(mirrors));
  for (std::size_t first = 0; first < fresh.size(); first += validated_topics_max)
    if (auto valid = validate_mirrors(
            check, std::span{fresh}.subspan(first, std::min(validated_topics_max, fresh.size() - first)));
        !valid)
      return valid;
  for (const auto& topic : check.topics)
    if (topic.is_new)
      check_fewer_replicas(check, topic);
    else
      check_name_conflict(check, topic, *mirrors);
  return {};
}

void check_disk_space(link_check& check) {
  auto there = read_log_directories(check.source).transform_error(at_the_source);
  auto here = there ? read_log_directories(check.destination) : there;
  if (!check.checked(here, "the disk space"))
    return;
  std::int64_t needed = 0;
  check.size_bytes = 0;
  for (const auto& topic : check.topics) {
    auto size = stored_bytes(*there, topic.info.name);
    *check.size_bytes += size;
    needed += topic.is_new ? size * std::max<std::int64_t>(topic.replicas, 1) : 0;
  }
  std::int64_t usable = 0;
  for (const auto& directory : *here)
    usable += std::max<std::int64_t>(directory.usable_bytes, 0);
  if (needed > usable / 5 * 4)
    check.add(needed > usable ? finding_severity::error : finding_severity::warning, "disk", "",
              "the mirrors need " + bytes_for_people(static_cast<double>(needed)) + " with their replicas, and "
                  + bytes_for_people(static_cast<double>(usable)) + " are free");
}

} // namespace troupe::operations
