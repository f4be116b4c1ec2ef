#include "runtime/coordinator/consumer/classic_payloads.hpp"

#include "runtime/coordinator/consumer/consumer_records.hpp"
#include "runtime/coordinator/record_codec.hpp"

namespace troupe::coordinator {

namespace {

partition_set read_named_partitions(read_cursor& from, const cluster_catalog& cluster) {
  partition_set all;
  for (auto topics = from.number<std::int32_t>(); topics > 0 && from.ok(); --topics) {
    auto topic = cluster.find(read_text(from));
    for (auto left = from.number<std::int32_t>(); left > 0 && from.ok(); --left)
      if (partition_id partition{from.number<std::int32_t>()}; topic)
        all.push_back({topic->id, partition});
  }
  sort_unique(all);
  return all;
}

std::string_view read_user_data(read_cursor& from) {
  return from.take(static_cast<std::size_t>(std::max(from.number<std::int32_t>(), 0)));
}

} // namespace

std::optional<classic_subscription> parse_subscription(std::string_view data, const cluster_catalog& cluster) {
  read_cursor from{data};
  auto version = from.number<std::int16_t>();
  classic_subscription parsed;
  for (auto left = from.number<std::int32_t>(); left > 0 && from.ok(); --left)
    parsed.topics.push_back(read_text(from));
  sort_unique(parsed.topics);
  read_user_data(from);
  if (version >= 1 && from.remaining() > 0) // some clients label the first layout as version 1
    parsed.owned = read_named_partitions(from, cluster);
  if (version >= 3) {
    from.number<std::int32_t>();
    parsed.rack = read_optional_text(from);
  }
  return from.ok() ? std::optional{std::move(parsed)} : std::nullopt;
}

std::optional<classic_assignment> parse_assignment(std::string_view data, const cluster_catalog& cluster) {
  read_cursor from{data};
  from.number<std::int16_t>();
  classic_assignment parsed{read_named_partitions(from, cluster), !read_user_data(from).empty()};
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
