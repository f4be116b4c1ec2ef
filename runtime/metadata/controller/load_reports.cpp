#include "runtime/metadata/controller/load_reports.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/metadata/node_list.hpp"

#include <algorithm>

namespace troupe::metadata {

namespace {

constexpr std::int64_t rate_window_ms = 30'000;
/// Several reports are needed for a rate.
constexpr std::int64_t rate_known_after_ms = 5'000;
/// Keeps every sum of reported sizes far from overflowing.
constexpr std::int64_t replica_max_bytes = std::int64_t{1} << 44;
constexpr std::int64_t disks_max_bytes = std::int64_t{1} << 60;

} // namespace

void load_reports::take(const report_load& report, std::int64_t now_ms) {
  broker_load load;
  load.at_ms = now_ms;
  load.disks.capacity_bytes = std::clamp<std::int64_t>(report.capacity_bytes, 0, disks_max_bytes);
  auto used_bytes =
      load.disks.capacity_bytes - std::clamp<std::int64_t>(report.available_bytes, 0, load.disks.capacity_bytes);
  for (const auto& topic : report.topics) {
    auto& sizes = load.sizes[topic.id];
    for (auto [partition, size_bytes] : topic.sizes) {
      if (partition.value() < 0 || partition.value() >= limits::partitions_per_topic_max)
        continue;
      auto index = static_cast<std::size_t>(partition.value());
      sizes.resize(std::max(sizes.size(), index + 1), -1);
      sizes[index] = std::clamp<std::int64_t>(size_bytes, 0, replica_max_bytes);
      used_bytes -= std::min(used_bytes, sizes[index]);
    }
  }
  load.disks.other_bytes = used_bytes;
  brokers_[report.node] = std::move(load);
}

std::vector<record> load_reports::take(const report_directory_load& report, const metadata_image& image,
                                       std::int64_t now_ms) {
  auto node = report.load.node;
  take(report.load, now_ms);
  for (auto room_bytes : report.room_bytes)
    brokers_[node].disks.room_bytes.push_back(std::clamp<std::int64_t>(room_bytes, 0, disks_max_bytes));
  std::vector<record> records;
  image.for_each_topic([&](const topic& t) {
    for (partition_id id{0}; const auto* p = t.find_partition(id); ++id) {
      auto size_bytes = p->leader == node && !p->adding.empty() ? size_on(node, {t.id, id}) : -1;
      auto tolerance_bytes = p->move_bytes < 0 ? 0 : std::max<std::int64_t>(size_bytes / 16, limits::mib);
      if (size_bytes >= 0 && std::abs(size_bytes - p->move_bytes) > tolerance_bytes)
        records.push_back(move_size_record{t.id, id, size_bytes});
    }
  });
  return records;
}

std::string load_reports::lack_of_room(const topic_partition& name, const partition& state) const {
  constexpr std::int64_t mib = limits::mib;
  for (auto node : without(state.adding, state.isr)) {
    auto disks = disks_of(node);
    if (!disks || disks->room_bytes.empty() || has_started(node, name))
      continue;
    if (auto most = std::ranges::max(disks->room_bytes); most < state.move_bytes)
      return "it needs " + std::to_string((state.move_bytes + mib - 1) / mib) + " MiB, and no data directory of broker "
             + std::to_string(node.value()) + " has room for more than " + std::to_string(most / mib)
             + " MiB; free some space or cancel the move";
  }
  return {};
}

void load_reports::expire(const metadata_image& image, std::int64_t oldest_ms) {
  // A fenced broker's disks may be freed or replaced before it returns.
  std::erase_if(brokers_, [&](const auto& entry) {
    const auto* b = image.find_broker(entry.first);
    return !b || b->fenced || entry.second.at_ms < oldest_ms;
  });
  std::erase_if(moves_, [&](const auto& entry) {
    const auto* state = image.find_partition(entry.first);
    return !state || !state->is_reassigned();
  });
}

std::optional<load_reports::disk_usage> load_reports::disks_of(node_id node) const {
  auto found = brokers_.find(node);
  return found == brokers_.end() ? std::nullopt : std::optional{found->second.disks};
}

std::int64_t load_reports::size_on(node_id node, const topic_partition& name) const {
  auto broker = brokers_.find(node);
  if (broker == brokers_.end())
    return -1;
  auto topic = broker->second.sizes.find(name.topic);
  auto index = static_cast<std::size_t>(name.partition.value());
  return topic != broker->second.sizes.end() && index < topic->second.size() ? topic->second[index] : -1;
}

std::int64_t load_reports::size_of(const topic_partition& name, const partition& state) const {
  std::int64_t largest = -1;
  for (auto node : state.isr)
    largest = std::max(largest, size_on(node, name));
  return largest;
}

move_progress load_reports::measure(const topic& of, partition_id id, std::int64_t expected_rate, std::int64_t now_ms) {
  const topic_partition name{of.id, id};
  const auto& state = *of.find_partition(id);
  move_progress progress{of.name, id, state.cause, state.adding, state.removing};
  auto size_bytes = size_of(name, state);
  if (size_bytes < 0)
    return progress;
  progress.size_bytes = size_bytes * std::ssize(state.adding);
  progress.copied_bytes = 0;
  for (auto node : state.adding)
    progress.copied_bytes +=
        contains(state.isr, node) ? size_bytes : std::clamp<std::int64_t>(size_on(node, name), 0, size_bytes);
  const sample now{progress.size_bytes - progress.copied_bytes, now_ms};
  auto& [older, newer] = moves_.try_emplace(name, history{now, now}).first->second;
  if (now_ms - newer.at_ms >= rate_window_ms)
    older = std::exchange(newer, now);
  if (now_ms - older.at_ms >= rate_window_ms && now.left_bytes > 0
      && now.left_bytes >= std::max(older.left_bytes, newer.left_bytes)) {
    progress.obstacle = "no progress; look for a corrupt source in `troupe status`, a low throttle or heavy writes";
    return progress;
  }
  auto rate = static_cast<double>(expected_rate) / 1000;
  if (now_ms - older.at_ms >= rate_known_after_ms && older.left_bytes > now.left_bytes) {
    auto measured = static_cast<double>(older.left_bytes - now.left_bytes) / static_cast<double>(now_ms - older.at_ms);
    rate = rate > 0 ? std::min(rate, measured) : measured; // a throttle lets the first response pass at once
  }
  if (rate > 0)
    progress.time_left_ms = static_cast<std::int64_t>(std::min(static_cast<double>(now.left_bytes) / rate, 1e15));
  return progress;
}

} // namespace troupe::metadata
