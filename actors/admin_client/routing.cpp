#include "actors/admin_client/routing.hpp"

#include "runtime/metadata/permission_text.hpp"
#include "runtime/wire/find_coordinator.hpp"

namespace troupe {

result<void> retriable_result(std::int16_t code, const std::optional<std::string>& message) {
  auto named = static_cast<wire::error_code>(code);
  if (named == wire::error_code::group_id_not_found)
    return fail(errc::not_found, "there is no such group");
  if (named == wire::error_code::transactional_id_not_found)
    return fail(errc::not_found, "there is no such transactional id");
  if (wire::is_retriable(named) || named == wire::error_code::concurrent_transactions)
    return fail(errc::busy, kafka_error_text(code, message));
  return kafka_result(code, message);
}

std::function<error(error)> error_about(const std::string& kind, const std::string& name) {
  return [prefix = kind + " '" + name + "': "](error problem) {
    problem.detail.insert(0, prefix);
    return problem;
  };
}

std::function<error(error)> naming_permission(wire::api_key api) {
  using enum wire::api_key;
  using op = troupe::metadata::acl_operation;
  using on = troupe::metadata::acl_resource;
  auto is_any = [api](auto... keys) { return ((api == keys) || ...); };
  auto operation = api == list_config_resources ? op::describe_configs : op::describe;
  if (is_any(offset_commit, alter_share_group_offsets, leave_group, describe_producers))
    operation = op::read;
  else if (is_any(produce, init_producer_id))
    operation = op::write;
  else if (is_any(delete_groups, offset_delete, delete_share_group_offsets))
    operation = op::remove;
  else if (is_any(elect_leaders, write_txn_markers, create_acls, delete_acls, alter_user_scram_credentials))
    operation = op::alter;
  else if (api == alter_client_quotas)
    operation = op::alter_configs;
  static const std::map<std::string, on> resources{
      {"TOPIC", on::topic}, {"GROUP", on::group}, {"CLUSTER", on::cluster}, {"TRANSACTIONAL_ID", on::transactional_id}};
  return [operation](error problem) {
    for (const auto& [word, resource] : resources) {
      const auto needed = resource == on::topic && operation == op::remove ? op::read : operation; // for its offsets
      if (const auto code = word + "_AUTHORIZATION_FAILED"; problem.detail.starts_with(code))
        problem.detail = code + ": this needs " + permission_text(needed, resource);
    }
    return problem;
  };
}

admin_client::outcome make_outcome(std::string name, std::int16_t code, const std::optional<std::string>& message,
                                   std::int32_t partition) {
  return {std::move(name), static_cast<wire::error_code>(code), message.value_or(""), partition_id{partition}};
}

result<void> admin_routing::unless_postponed(const admin_client::outcomes& all) {
  auto is_postponed = [](const admin_client::outcome& one) {
    return one.code == wire::error_code::not_controller || one.code == wire::error_code::throttling_quota_exceeded;
  };
  if (all.empty() || !std::ranges::all_of(all, is_postponed))
    return {};
  return retriable_result(wire::number(all.front().code), all.front().message);
}

result<wire::metadata_response> admin_routing::broker_metadata() {
  wire::metadata_request request;
  request.topics.emplace();
  return admin_.call_any<wire::metadata_response>(request);
}

result<std::int32_t> admin_routing::find_controller() {
  auto response = broker_metadata();
  if (!response)
    return fail(std::move(response));
  if (response->controller_id < 0)
    return fail(errc::busy, "the cluster has no active controller");
  return response->controller_id;
}

result<std::int32_t> admin_routing::find_coordinator(coordinator_type type, const std::string& key) {
  auto response = admin_.call_any<wire::find_coordinator_response>(
      wire::find_coordinator_request{key, static_cast<std::int8_t>(type), {key}});
  if (!response)
    return fail(std::move(response));
  auto id_of = [](const auto& found) {
    return retriable_result(found.error_code, found.error_message).transform([&] { return found.node_id; });
  };
  return response->coordinators.empty() ? id_of(*response) : id_of(response->coordinators.front());
}

result<void> admin_routing::to_leaders(const admin_client::topic_info& topic, const leader_call& send) {
  std::map<std::int32_t, std::int32_t> pending; // partition -> leader
  for (const auto& one : topic.partitions)
    pending[one.partition.value()] = one.leader;
  auto is_stale = false;
  return admin_.retry([&]() -> result<void> {
    if (std::exchange(is_stale, true)) {
      auto fresh = admin_.describe_topic(topic.name);
      if (!fresh)
        return fail(std::move(fresh));
      for (const auto& one : fresh->partitions)
        if (auto found = pending.find(one.partition.value()); found != pending.end())
          found->second = one.leader;
    }
    std::map<std::int32_t, std::vector<std::int32_t>> by_leader;
    for (auto [partition, leader] : pending)
      by_leader[leader].push_back(partition);
    for (const auto& [leader, partitions] : by_leader) {
      if (leader < 0)
        return fail(errc::busy, topic.name + "-" + std::to_string(partitions.front()) + " has no leader");
      if (auto sent = send(leader, partitions); !sent)
        return sent.transform_error(error_about("topic", topic.name));
      for (auto partition : partitions)
        pending.erase(partition);
    }
    return {};
  });
}

result<void> admin_routing::to_leaders(const std::string& topic, const std::vector<partition_id>& partitions,
                                       const leader_call& send) {
  return admin_.describe_topic(topic)
      .and_then([&](const admin_client::topic_info& whole) { return whole.only(partitions); })
      .and_then([&](const admin_client::topic_info& part) { return to_leaders(part, send); });
}

} // namespace troupe
