// Checks the source's topics, their configs and their first records.
#include "actors/operations/link/check_steps.hpp"
#include "actors/operations/link/log_reader.hpp"
#include "runtime/base/io_threads.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/mirror/topic_plan.hpp"

#include <mutex>

namespace troupe::operations {

namespace {

/// A broker returns the first batch whole, however small the limit is.
constexpr std::int32_t first_batch_fetch_bytes = 1;

/// A topic that the user may not describe is not listed, but a request by name tells it from a missing one.
void explain_unmatched_pattern(link_check& check, const std::string& pattern) {
  auto is_hidden = metadata::check_topic_name(pattern) == errc::none && [&] {
    auto described = check.source.describe_topic(pattern);
    return !described && is_denied(described.error());
  }();
  if (is_hidden)
    check.add(finding_severity::error, "permission", pattern, "the link's user may not describe it at the source");
  else
    check.add(check.topics.empty() ? finding_severity::error : finding_severity::warning, "selection", "",
              "the pattern '" + pattern
                  + "' selects no topic that the link's user may describe; a pattern is a "
                    "regular expression for the whole name");
}

void check_topic_configs(link_check& check, const checked_topic& topic) {
  const auto& name = topic.info.name;
  auto plan = mirror::plan_configs(topic.configs);
  if (!plan.problem.empty())
    check.add(finding_severity::error, topic.configs.error_code == 0 ? "config" : "permission", name, plan.problem);
  for (auto& note : plan.notes)
    check.add(finding_severity::warning, "config", name, std::move(note));
  if (config_number(topic.configs, "max.message.bytes") > std::int64_t{limits::large_batch_max_bytes})
    check.add(finding_severity::warning, "message_size", name,
              "max.message.bytes allows batches above Troupe's limit of "
                  + std::to_string(limits::large_batch_max_bytes / limits::mib) + " MiB; one would stop the mirror");
  if (config_value(topic.configs, "message.format.version").starts_with("0.")
      && !config_value(topic.configs, "message.format.version").starts_with("0.11"))
    check.add(finding_severity::warning, "config", name,
              "new records get message format 0 or 1, which stops the mirror: raise message.format.version");
  if (metadata::to_flag(config_value(topic.configs, "remote.storage.enable")))
    check.add(finding_severity::warning, "disk", name,
              "the mirror also copies the source's remote segments, which the disk estimate leaves out");
}

struct partition_probe {
  std::size_t topic = 0;
  std::size_t index = 0;
  result<log_bounds> bounds{};
};

result<log_bounds> probe_partition(const admin_client& source, const admin_client::topic_info& topic,
                                   std::size_t index) {
  if (topic.partitions[index].leader < 0)
    return fail(errc::not_leader, "partition " + std::to_string(index) + " has no leader at the source");
  cluster_log_reader log{source, single_partition(topic, index), first_batch_fetch_bytes};
  return log.bounds().and_then([&](const log_bounds& bounds) -> result<log_bounds> {
    auto first = log.read(bounds.start, false);
    if (!first && first.error() != errc::offset_out_of_range) // retention may have been faster
      return fail(std::move(first));
    return bounds;
  });
}

link_finding probe_finding(const std::string& topic, const partition_probe& probe) {
  if (probe.bounds)
    return {finding_severity::warning, "open_transaction", topic,
            "partition " + std::to_string(probe.index) + " has a transaction open since offset "
                + std::to_string(probe.bounds->stable.value()) + "; a promotion waits for its end"};
  const auto& why = probe.bounds.error();
  if (is_denied(why))
    return {finding_severity::error, "permission", topic, "the link's user may not read it at the source"};
  if (why == errc::wrong_format)
    return {finding_severity::error, "message_format", topic,
            why.detail + "; let them expire, or copy this topic with MirrorMaker"};
  return {finding_severity::error, "unreadable", topic, why.detail};
}

} // namespace

result<void> check_source_topics(link_check& check) {
  auto listed = list_topics_by_name(check.source).transform_error(at_the_source);
  if (!listed)
    return fail(std::move(listed));
  const mirror::topic_selection selection{check.settings};
  std::vector<std::string> names;
  for (auto& [name, topic] : *listed)
    if (selection.contains(name, topic.is_internal)) {
      names.push_back(name);
      check.topics.push_back({std::move(topic)});
    } else if (selection.judge(name, topic.is_internal) == mirror::topic_selection::verdict::must_be_named) {
      check.add(finding_severity::warning, "selection", name, mirror::topic_selection::must_be_named_text);
    } else if (metadata::traits_of(name).is_backed_up_first) {
      check.add(finding_severity::warning, "selection", name,
                "it is not selected, and consumers may need its schemas to read the other topics");
    }
  for (const auto& pattern : check.settings.topics)
    if (const metadata::name_filter one{{pattern}};
        std::ranges::none_of(names, [&](const auto& name) { return one.matches(name); }))
      explain_unmatched_pattern(check, pattern);
  auto configs = describe_topic_configs(check.source, names).transform_error(at_the_source);
  if (!configs)
    return fail(std::move(configs));
  for (auto& topic : check.topics) {
    topic.configs = std::move((*configs)[topic.info.name]);
    if (topic.info.id.is_zero())
      check.add(finding_severity::error, "source_version", topic.info.name,
                "it has no topic id: the source's inter.broker.protocol.version must be 2.8 or later");
    check_topic_configs(check, topic);
  }
  return {};
}

void check_source_partitions(link_check& check) {
  std::vector<partition_probe> probes;
  for (std::size_t topic = 0; topic < check.topics.size(); ++topic)
    for (std::size_t i = 0; i < check.topics[topic].info.partitions.size(); ++i)
      probes.push_back({topic, i});
  std::mutex mutex;
  std::uint64_t done = 0;
  for_each_parallel(probes.size(), source_readers_max, [&](std::size_t i) {
    probes[i].bounds = probe_partition(check.source, check.topics[probes[i].topic].info, probes[i].index);
    const std::lock_guard lock{mutex};
    ++done;
    check.shown->show([&] { return "checked " + with_commas(done) + " of " + counted(probes.size(), "partition"); });
  });
  std::set<std::pair<std::size_t, std::string>> reported; // one finding of a kind for each topic
  for (const auto& probe : probes) {
    if (check.settings.keeps_deleted && probe.bounds && probe.bounds->start > offset{0}
        && reported.emplace(probe.topic, "retention").second)
      check.add(finding_severity::warning, "retention", check.topics[probe.topic].info.name,
                "the source has been deleting its records, and with --keep-deleted the mirror stops if that overtakes "
                "the first copy: set the flag once the link has caught up");
    if (probe.bounds && probe.bounds->stable >= probe.bounds->end)
      continue;
    auto finding = probe_finding(check.topics[probe.topic].info.name, probe);
    if (reported.emplace(probe.topic, finding.kind).second)
      check.findings.push_back(std::move(finding));
  }
}

} // namespace troupe::operations
