#include "runtime/client/group/heartbeat_protocol.hpp"

#include "runtime/base/random.hpp"
#include "runtime/client/broker_errors.hpp"

#include <utility>

namespace troupe::client {

namespace {

constexpr std::int32_t joining_epoch = 0;
constexpr std::int32_t leaving_epoch = -1;
constexpr std::int32_t static_leaving_epoch = -2;

} // namespace

std::string random_member_id(std::uint64_t seed) {
  random_source random{seed};
  topic_id uuid;
  std::ranges::generate(uuid.bytes, [&] { return static_cast<std::uint8_t>(random.next()); });
  return uuid.to_string();
}

heartbeat_protocol::heartbeat_protocol(membership& member, std::uint64_t seed) : member_(member) {
  member_.identity.member_id = random_member_id(seed);
}

heartbeat_protocol::heartbeat heartbeat_protocol::with_epoch(std::int32_t epoch) const {
  heartbeat request;
  request.group_id = member_.identity.group_id;
  request.member_id = member_.identity.member_id;
  request.instance_id = member_.identity.instance_id;
  request.member_epoch = epoch;
  return request;
}

std::optional<member_request> heartbeat_protocol::next_request(std::int64_t now_ms) {
  if (member_.is_lost)
    return std::nullopt;
  report current{member_.topics, member_.owned};
  current.held.insert(member_.target.begin(), member_.target.end());
  auto request = with_epoch(std::max(member_.identity.generation, joining_epoch));
  auto is_known = is_confirmed_ && request.member_epoch != joining_epoch && sent_ == current;
  if (is_known && now_ms < member_.heartbeat_at_ms)
    return std::nullopt;
  is_confirmed_ = false;
  if (is_known)
    return request;
  if (request.member_epoch == joining_epoch)
    assigned_.clear();
  request.rebalance_timeout_ms = static_cast<std::int32_t>(member_.options.rebalance_timeout_ms);
  request.subscribed_topic_names.emplace(current.topics.begin(), current.topics.end());
  auto& held = request.topic_partitions.emplace();
  for (auto& [name, partition] : current.held)
    if (auto* topic = member_.image->find_topic(name)) {
      if (held.empty() || held.back().topic_id != topic->id)
        held.push_back({topic->id, {}});
      held.back().partitions.push_back(partition.value());
    }
  sent_ = std::move(current);
  return request;
}

error heartbeat_protocol::on_response(const member_response& response, std::int64_t now_ms) {
  auto& got = std::get<wire::consumer_group_heartbeat_response>(response);
  auto what = broker_error(got.error_code, got.error_message);
  if (member_.identity.generation >= 0 && (what == errc::unknown_member || what == errc::group_not_found)) {
    member_.lose();
    return {};
  }
  if (what.code != errc::none)
    return what;
  is_confirmed_ = true;
  member_.heartbeat_at_ms = now_ms + std::max(got.heartbeat_interval_ms, 1);
  member_.has_news |= std::exchange(member_.identity.generation, got.member_epoch) != got.member_epoch;
  if (got.assignment) {
    assigned_ = got.assignment->topic_partitions;
    on_change();
  }
  return {};
}

void heartbeat_protocol::on_change() {
  if (member_.identity.generation < 0)
    return;
  partition_set target;
  for (auto& [id, partitions] : assigned_)
    if (auto* topic = member_.image->find_topic(id))
      for (auto partition : partitions)
        target.insert({topic->name, partition_id{partition}});
  member_.has_news |= target != member_.target;
  member_.target = std::move(target);
}

std::optional<member_request> heartbeat_protocol::leave_request(bool remove_static_member) {
  if (!sent_)
    return std::nullopt;
  return with_epoch(member_.identity.instance_id && !remove_static_member ? static_leaving_epoch : leaving_epoch);
}

} // namespace troupe::client
