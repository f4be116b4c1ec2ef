#include "runtime/coordinator/consumer/classic_payloads.hpp"

#include "runtime/coordinator/consumer/consumer_records.hpp"
#include "runtime/coordinator/record_codec.hpp"

#include <map>
#include <set>

namespace troupe::coordinator {

namespace {

using partitions_by_name = std::map<std::string, std::set<partition_id>>;

partitions_by_name read_named_partitions(read_cursor& from) {
  partitions_by_name all;
  for (auto topics = from.number<std::int32_t>(); topics > 0 && from.ok(); --topics) {
    auto& numbers = all[read_text(from)];
    for (auto left = from.number<std::int32_t>(); left > 0 && from.ok(); --left)
      numbers.emplace(from.number<std::int32_t>());
  }
  return all;
}

partition_set with_topic_ids(const partitions_by_name& named, const cluster_catalog& cluster) {
  partition_set all;
  for (const auto& [name, numbers] : named)
    if (auto topic = cluster.find(name))
      for (auto partition : numbers)
        all.push_back({topic->id, partition});
  sort_unique(all);
  return all;
}

std::string_view read_user_data(read_cursor& from) {
  return from.take(static_cast<std::size_t>(std::max(from.number<std::int32_t>(), 0)));
}

/// Leaves `owned` of the result empty.
std::optional<classic_subscription> read_classic_subscription(std::string_view data, partitions_by_name& owned) {
  read_cursor from{data};
  auto version = from.number<std::int16_t>();
  classic_subscription parsed;
  for (auto left = from.number<std::int32_t>(); left > 0 && from.ok(); --left)
    parsed.topics.push_back(read_text(from));
  sort_unique(parsed.topics);
  read_user_data(from);
  if (version >= 1 && from.remaining() > 0) // some clients label the first layout as version 1
    owned = read_named_partitions(from);
  if (version >= 3) {
    from.number<std::int32_t>();
    parsed.rack = read_optional_text(from);
  }
  return from.ok() ? std::optional{std::move(parsed)} : std::nullopt;
}

} // namespace

std::optional<classic_subscription> parse_subscription(std::string_view data, const cluster_catalog& cluster) {
  partitions_by_name owned;
  auto parsed = read_classic_subscription(data, owned);
  if (parsed)
    parsed->owned = with_topic_ids(owned, cluster);
  return parsed;
}

bool has_unassigned_partition(std::string_view subscription, const std::vector<std::string_view>& assignments) {
  partitions_by_name owned;
  if (!read_classic_subscription(subscription, owned))
    return false;
  auto is_any_left = [&] {
    return std::ranges::any_of(owned, [](const auto& topic) { return !topic.second.empty(); });
  };
  for (std::size_t i = 0; i < assignments.size() && is_any_left(); ++i) {
    read_cursor from{assignments[i]};
    from.number<std::int16_t>();
    for (const auto& [topic, numbers] : read_named_partitions(from))
      for (auto partition : numbers)
        owned[topic].erase(partition);
  }
  return is_any_left();
}

std::optional<classic_assignment> parse_assignment(std::string_view data, const cluster_catalog& cluster) {
  read_cursor from{data};
  from.number<std::int16_t>();
  classic_assignment parsed{with_topic_ids(read_named_partitions(from), cluster), !read_user_data(from).empty()};
  return from.ok() || data.empty() ? std::optional{std::move(parsed)} : std::nullopt;
}

bytes encode_assignment(const partition_set& partitions, const cluster_catalog& cluster) {
  std::map<std::string_view, std::vector<std::int32_t>> by_name;
  for (const auto& one : partitions)
    if (auto topic = cluster.find(one.topic))
      by_name[topic->name].push_back(one.partition.value());
  record_writer to{0};
  to.number(static_cast<std::int32_t>(by_name.size()));
  for (const auto& [topic, numbers] : by_name) {
    to.text(topic).number(static_cast<std::int32_t>(numbers.size()));
    for (auto number : numbers)
      to.number(number);
  }
  to.blob("");
  return bytes::copy_of({to.out.data(), to.out.size()});
}

} // namespace troupe::coordinator
