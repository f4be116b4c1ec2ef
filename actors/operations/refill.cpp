#include "actors/operations/refill.hpp"

#include "actors/operations/link/log_reader.hpp"
#include "actors/operations/number_text.hpp"
#include "actors/operations/replica_logs.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/wire/refill_replica.hpp"

namespace troupe::operations {

namespace {

std::unexpected<error> refuse_refill(const refill_target& target, const std::string& why) {
  return fail(errc::invalid_request, "cannot refill " + target.topic + "-" + std::to_string(target.partition.value())
                                         + " on broker " + std::to_string(target.broker) + ": " + why);
}

result<admin_client::topic_info> describe_refilled(admin_client& admin, const refill_target& target) {
  return admin.describe_topic(target.topic).and_then([&](const auto& all) { return all.only({target.partition}); });
}

} // namespace

result<admin_client::topic_info> check_refill(admin_client& admin, const refill_target& target) {
  auto topic = describe_refilled(admin, target);
  auto moving = topic.and_then([&](const auto&) { return admin.list_reassignments(); });
  if (!moving)
    return fail(std::move(moving));
  const auto& state = topic->partitions.front();
  auto others = state.replicas;
  if (std::erase(others, target.broker) == 0)
    return refuse_refill(target, "that broker has no replica of it");
  if (others.empty())
    return refuse_refill(target, "there is no other replica to copy from");
  if (moving->contains({target.topic, target.partition.value()}))
    return refuse_refill(target, "the partition is being reassigned; see `troupe cluster moves`");
  for (auto other : others)
    if (std::ranges::count(state.in_sync, other) == 0)
      return refuse_refill(target, "the replica on broker " + std::to_string(other) + " is not in sync");
  if (!describe_replica_logs(admin, {{target.topic, {target.partition}}})
           .contains({target.topic, target.partition, target.broker}))
    return refuse_refill(target, "that broker does not describe its log; check that it runs");
  return topic;
}

result<void> read_refill_source(admin_client& admin, const refill_target& target, const admin_client::topic_info& topic,
                                const std::function<bool(offset)>& goes_on) {
  const auto& state = topic.partitions.front();
  const auto source =
      state.leader != target.broker ? state.leader : state.replicas.at(state.replicas.front() == target.broker ? 1 : 0);
  cluster_log_reader reader{admin, topic, 4 * limits::mib};
  reader.read_only_from(source);
  auto bounds = reader.bounds();
  if (!bounds)
    return fail(std::move(bounds));
  auto logs = describe_replica_logs(admin, {{target.topic, {target.partition}}});
  auto start_on = [&](std::int32_t broker) { return logs[{target.topic, target.partition, broker}].start; };
  for (auto at = std::max(bounds->start, std::min(start_on(source), start_on(target.broker))); at < bounds->end;) {
    if (!goes_on(at))
      return refuse_refill(target, "the command was interrupted");
    const auto chunk = reader.read(at, false);
    if (!chunk)
      return refuse_refill(target, "the replica is kept, because the copy on broker " + std::to_string(source)
                                       + " cannot be read at offset " + std::to_string(at.value()) + ": "
                                       + sentence_of(chunk.error()));
    at = chunk->next;
  }
  return {};
}

result<leader_epoch> begin_refill(admin_client& admin, const refill_target& target) {
  auto response = admin.call_broker<wire::refill_replica_response>(
      target.broker, wire::refill_replica_request{target.topic, target.partition.value()});
  if (!response && response.error() == errc::unsupported_version)
    return refuse_refill(target, "that broker does not support refills");
  if (!response)
    return fail(std::move(response));
  if (const auto begun = kafka_result(response->error_code, response->error_message); !begun)
    return refuse_refill(target, sentence_of(begun.error()));
  return leader_epoch{response->leader_epoch};
}

result<bool> is_refilled(admin_client& admin, const refill_target& target, leader_epoch emptied_in) {
  return describe_refilled(admin, target).transform([&](const auto& topic) {
    const auto& state = topic.partitions.front();
    return state.leader_epoch > emptied_in.value() && std::ranges::count(state.in_sync, target.broker) > 0;
  });
}

} // namespace troupe::operations
