#include "runtime/client/consumer_protocol.hpp"

#include "runtime/base/cursor.hpp"
#include "runtime/base/limits.hpp"

namespace troupe::client {

namespace {

constexpr std::int16_t consumer_protocol_version = 2;

void put_topic(write_cursor& out, const std::string& name) {
  out.number(static_cast<std::int16_t>(name.size()));
  out.put(name);
}

void put_user_data(write_cursor& out, const std::string& data) {
  out.number(data.empty() ? -1 : static_cast<std::int32_t>(data.size()));
  out.put(data);
}

void put_partitions(write_cursor& out, const partition_set& partitions) {
  std::map<std::string, std::vector<partition_id>> by_topic;
  for (auto& [topic, partition] : partitions)
    by_topic[topic].push_back(partition);
  out.number(static_cast<std::int32_t>(by_topic.size()));
  for (auto& [topic, numbers] : by_topic) {
    put_topic(out, topic);
    out.number(static_cast<std::int32_t>(numbers.size()));
    for (auto number : numbers)
      out.number(number.value());
  }
}

std::string take_topic(read_cursor& in) {
  auto size = in.number<std::uint16_t>();
  if (size > limits::topic_name_max_bytes)
    in.fail();
  return std::string{in.take(size)};
}

// Some clients leave it out.
std::string take_user_data(read_cursor& in) {
  auto size = in.remaining() == 0 ? -1 : in.number<std::int32_t>();
  return size < 0 ? std::string{} : std::string{in.take(static_cast<std::size_t>(size))};
}

partition_set take_partitions(read_cursor& in) {
  partition_set partitions;
  for (auto topics = in.number<std::int32_t>(); topics > 0 && in.ok(); --topics) {
    auto topic = take_topic(in);
    for (auto count = in.number<std::int32_t>(); count > 0 && in.ok(); --count) {
      partition_id number{in.number<std::int32_t>()};
      if (number.value() < 0)
        in.fail();
      partitions.insert({topic, number});
    }
  }
  return partitions;
}

} // namespace

bytes write_subscription(const member_subscription& subscription) {
  std::vector<char> data;
  write_cursor out{data};
  out.number(consumer_protocol_version);
  out.number(static_cast<std::int32_t>(subscription.topics.size()));
  for (auto& topic : subscription.topics)
    put_topic(out, topic);
  put_user_data(out, subscription.user_data);
  put_partitions(out, subscription.owned);
  out.number(subscription.generation);
  return bytes::copy_of({data.data(), data.size()});
}

std::optional<member_subscription> read_subscription(std::string_view data) {
  read_cursor in{data};
  member_subscription found;
  auto version = in.number<std::int16_t>();
  for (auto count = in.number<std::int32_t>(); count > 0 && in.ok(); --count)
    found.topics.insert(take_topic(in));
  found.user_data = take_user_data(in);
  if (version >= 1 && in.remaining() > 0) // some clients send version 1 with the fields of version 0
    found.owned = take_partitions(in);
  if (version >= 2)
    found.generation = in.number<std::int32_t>();
  return in.ok() ? std::optional{std::move(found)} : std::nullopt;
}

bytes write_assignment(const member_assignment& assigned) {
  std::vector<char> data;
  write_cursor out{data};
  out.number<std::int16_t>(0);
  put_partitions(out, assigned.partitions);
  put_user_data(out, assigned.user_data);
  return bytes::copy_of({data.data(), data.size()});
}

std::optional<member_assignment> read_assignment(std::string_view data) {
  if (data.empty())
    return member_assignment{};
  read_cursor in{data};
  in.number<std::int16_t>();
  member_assignment found{take_partitions(in), take_user_data(in)};
  return in.ok() ? std::optional{std::move(found)} : std::nullopt;
}

} // namespace troupe::client
