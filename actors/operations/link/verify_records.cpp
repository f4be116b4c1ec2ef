// Compares the records of all partitions of a link, several at a time.
#include "actors/operations/link/log_comparison.hpp"
#include "actors/operations/link/verify_steps.hpp"
#include "runtime/base/io_threads.hpp"

#include <mutex>

namespace troupe::operations {

namespace {

constexpr std::int32_t full_fetch_bytes = 2 << 20;
constexpr std::int32_t sample_fetch_bytes = 256 << 10;
/// How far the brokers' clocks may be ahead of this machine's.
constexpr std::int64_t retention_clock_slack_ms = 60'000;

bool has_cleanup_policy(const described_configs& topic, std::string_view policy) {
  return config_value(topic, "cleanup.policy").find(policy) != std::string::npos;
}

/// The offset below which the mirror may lack records that the source still has.
result<offset> expiry_offset(const topic_pair& pair, bool is_promoted, cluster_log_reader& source) {
  constexpr offset any{INT64_MAX};
  if (is_promoted) // DeleteRecords is allowed
    return any;
  if (!has_cleanup_policy(pair.mirror_configs, "delete"))
    return offset{0};
  if (config_number(pair.mirror_configs, "retention.bytes") >= 0)
    return any;
  auto retention_ms = config_number(pair.mirror_configs, "retention.ms");
  auto now_ms = wall_time().value() + retention_clock_slack_ms;
  if (retention_ms < 0 || retention_ms > now_ms)
    return offset{0};
  return source.offset_at(timestamp_ms{now_ms - retention_ms})
      .transform_error(at_the_source)
      .transform([&](offset first_kept) { return first_kept == no_offset ? any : first_kept; });
}

result<log_comparison> compare_partition(const verified_link& link, const topic_pair& pair, std::size_t index,
                                         comparison_rules rules) {
  auto fetch_bytes = rules.is_sampled ? sample_fetch_bytes : full_fetch_bytes;
  cluster_log_reader source{link.source, single_partition(pair.source, index), fetch_bytes};
  cluster_log_reader mirror{link.destination, single_partition(pair.mirror, index), fetch_bytes};
  rules.is_compacted =
      has_cleanup_policy(pair.source_configs, "compact") || has_cleanup_policy(pair.mirror_configs, "compact");
  rules.promoted_at = offset{pair.described.partitions[index].promoted_at};
  return expiry_offset(pair, rules.promoted_at != no_offset, source).and_then([&](offset expired_below) {
    rules.expired_below = expired_below;
    return compare_logs(source, mirror, rules);
  });
}

} // namespace

void compare_records(const verified_link& link, bool is_sampled, progress_sink& shown, structure_comparison& found) {
  std::vector<std::pair<topic_pair*, std::size_t>> partitions;
  for (auto& pair : found.topics)
    if (pair.source_configs.error_code == 0 && pair.mirror_configs.error_code == 0)
      for (std::size_t i = 0; i < pair.shared_partitions(); ++i)
        partitions.emplace_back(&pair, i);

  auto is_compacted = [](const topic_pair& pair) { return has_cleanup_policy(pair.mirror_configs, "compact"); };
  if (is_sampled && std::ranges::any_of(found.topics, is_compacted))
    found.notes.emplace_back("In a large compacted topic, only a run without --sample finds every missed deletion.");

  std::mutex mutex;
  std::uint64_t done = 0;
  std::int64_t read = 0;
  auto advance = [&](std::int64_t records, std::uint64_t finished) {
    const std::lock_guard lock{mutex};
    read += records;
    done += finished;
    shown.show([&] {
      return "compared " + with_commas(done) + " of " + counted(partitions.size(), "partition") + ", "
             + counted(read, "record");
    });
  };
  const comparison_rules rules{.is_sampled = is_sampled, .on_progress = [&](std::int64_t count) { advance(count, 0); }};
  std::vector<result<log_comparison>> outcomes(partitions.size());
  for_each_parallel(partitions.size(), source_readers_max, [&](std::size_t i) {
    outcomes[i] = compare_partition(link, *partitions[i].first, partitions[i].second, rules);
    advance(0, 1);
  });

  for (std::size_t i = 0; i < partitions.size(); ++i) {
    auto [pair, index] = partitions[i];
    const auto& outcome = outcomes[i];
    if (!outcome) {
      found.errors.push_back(pair->name() + "-" + std::to_string(index) + ": " + outcome.error().detail);
      continue;
    }
    pair->records += outcome->records;
    pair->compacted += outcome->compacted;
    pair->lag += outcome->lag;
    if (const auto& first = outcome->difference)
      found.differences.push_back(
          {"record", pair->name(), first->message, static_cast<std::int32_t>(index), first->at});
  }
}

} // namespace troupe::operations
