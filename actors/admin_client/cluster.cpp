// The admin client's calls about brokers, the quorum, reassignments and elections.
#include "actors/admin_client/routing.hpp"
#include "runtime/wire/describe_cluster.hpp"
#include "runtime/wire/describe_log_dirs.hpp"
#include "runtime/wire/describe_quorum.hpp"
#include "runtime/wire/elect_leaders.hpp"
#include "runtime/wire/partition_reassignments.hpp"

#include <troupe/cluster_access.hpp>

namespace troupe {

namespace {

std::vector<admin_client::quorum_member>
to_quorum_members(const std::vector<wire::describe_quorum_response::replica_state>& replicas, timestamp_ms now) {
  std::vector<admin_client::quorum_member> members;
  for (const auto& replica : replicas) {
    auto caught_up = replica.last_caught_up_timestamp;
    members.push_back({replica.replica_id, replica.log_end_offset,
                       caught_up < 0 ? -1 : std::max<std::int64_t>(0, now.value() - caught_up), caught_up});
  }
  std::ranges::sort(members, {}, &admin_client::quorum_member::id);
  return members;
}

} // namespace

result<admin_client::cluster_info> admin_client::describe_cluster() {
  auto response = call_any<wire::describe_cluster_response>(
      wire::describe_cluster_request{.include_fenced_brokers = true, .include_sickness = true});
  if (!response)
    return fail(std::move(response));
  cluster_info info{response->cluster_id, response->controller_id, {}};
  for (const auto& broker : response->brokers)
    info.brokers.push_back({broker.broker_id, broker.host, broker.port, broker.rack, broker.is_fenced,
                            broker.sickness_cause, broker.sickness});
  std::ranges::sort(info.brokers, {}, &broker_info::id);
  return kafka_result(response->error_code, response->error_message).transform([&] { return std::move(info); });
}

result<admin_client::broker_ids> admin_client::live_brokers() {
  return admin_routing{*this}.broker_metadata().transform([](const wire::metadata_response& response) {
    broker_ids ids;
    for (const auto& broker : response.brokers)
      ids.push_back(broker.node_id);
    std::ranges::sort(ids);
    return ids;
  });
}

result<admin_client::quorum_info> admin_client::describe_quorum() {
  wire::describe_quorum_request request;
  request.topics.push_back({"__cluster_metadata", {{0}}});
  auto response = call_any<wire::describe_quorum_response>(request);
  if (!response)
    return fail(std::move(response));
  if (auto good = retriable_result(response->error_code, response->error_message); !good)
    return fail(std::move(good));
  if (response->topics.empty())
    return fail(errc::malformed, "the DescribeQuorum response is empty");
  const auto& partitions = response->topics.front().partitions;
  return only_entry_error(partitions).transform([&] {
    const auto& log = partitions.front();
    auto now = cluster_->clock ? cluster_->clock->wall() : system_clock{}.wall();
    return quorum_info{log.leader_id, log.leader_epoch, log.high_watermark, to_quorum_members(log.current_voters, now),
                       to_quorum_members(log.observers, now)};
  });
}

result<std::vector<admin_client::log_directory>> admin_client::describe_log_directories(std::int32_t broker) {
  auto response = call_broker<wire::describe_log_dirs_response>(broker, wire::describe_log_dirs_request{});
  if (!response)
    return fail(std::move(response));
  std::vector<log_directory> all;
  for (const auto& one : response->results) {
    all.push_back({one.log_dir, static_cast<wire::error_code>(one.error_code), one.total_bytes, one.usable_bytes, {}});
    for (const auto& topic : one.topics)
      for (const auto& partition : topic.partitions)
        if (!partition.is_future_key)
          all.back().replica_bytes[topic.name][partition_id{partition.partition_index}] = partition.partition_size;
  }
  return kafka_result(response->error_code)
      .transform_error(naming_permission(wire::api_key::describe_log_dirs))
      .transform([&] { return std::move(all); });
}

result<admin_client::reassignments> admin_client::list_reassignments() {
  reassignments found;
  auto take = [&](const wire::list_partition_reassignments_response& response) {
    for (const auto& topic : response.topics)
      for (const auto& partition : topic.partitions) {
        auto& target = found[{topic.name, partition.partition_index}] = partition.replicas;
        for (auto leaving : partition.removing_replicas)
          std::erase(target, leaving);
      }
    return retriable_result(response.error_code, response.error_message);
  };
  wire::list_partition_reassignments_request request{options_.wire_timeout_ms(), std::nullopt};
  return admin_routing{*this}.to_controller<wire::list_partition_reassignments_response>(request, take).transform([&] {
    return std::move(found);
  });
}

result<admin_client::outcomes> admin_client::reassign(const reassignments& targets) {
  return admin_routing{*this}.reassign(targets, false);
}

result<admin_client::outcomes> admin_routing::reassign(const admin_client::reassignments& targets, bool is_computed) {
  if (targets.empty())
    return {};
  wire::alter_partition_reassignments_request request{admin_.options().wire_timeout_ms(), true, {}, is_computed};
  for (const auto& [partition, replicas] : targets) {
    if (request.topics.empty() || request.topics.back().name != partition.first)
      request.topics.push_back({partition.first, {}});
    request.topics.back().partitions.push_back(
        {partition.second, replicas.empty() ? std::nullopt : std::optional{replicas}});
  }
  return change<wire::alter_partition_reassignments_response>(request, [](auto& response, admin_client::outcomes& all) {
    for (const auto& topic : response.responses)
      for (const auto& one : topic.partitions)
        all.push_back(make_outcome(topic.name, one.error_code, one.error_message, one.partition_index));
  });
}

result<admin_client::outcomes> admin_client::elect_leaders(const partitions_by_topic& partitions, bool unclean) {
  if (partitions.empty())
    return {};
  wire::elect_leaders_request request{unclean, std::nullopt, options_.wire_timeout_ms()};
  auto& topics = request.topics.emplace();
  for (const auto& [topic, numbers] : partitions) {
    topics.push_back({topic, {}});
    for (auto number : numbers)
      topics.back().partitions.push_back(number.value());
  }
  auto elected = admin_routing{*this}.change<wire::elect_leaders_response>(request, [](auto& response, outcomes& all) {
    for (const auto& topic : response.results)
      for (const auto& one : topic.partitions)
        all.push_back(make_outcome(topic.topic, one.error_code, one.error_message, one.partition_id));
  });
  return elected.transform_error(naming_permission(wire::api_key::elect_leaders));
}

} // namespace troupe
