#include "actors/admin_client/placement_admin.hpp"

#include "actors/admin_client/routing.hpp"
#include "runtime/wire/describe_log_dirs.hpp"

namespace troupe::admin_requests {

namespace {

/// The rest of a report is useful without the controller.
constexpr std::int32_t progress_timeout_ms = 2'000;

std::unexpected<error> lacks_balancer() {
  return fail(errc::unsupported_version, "the broker has no balancer: it is Apache Kafka");
}

result<void> alter_placement(admin_client& admin, wire::alter_partition_reassignments_request request) {
  using response_type = wire::alter_partition_reassignments_response;
  request.timeout_ms = admin.options().wire_timeout_ms();
  return admin_routing{admin}.to_controller<response_type>(request, [](const response_type& response) -> result<void> {
    if (response.error_code == 0 && !response.placement_altered)
      return lacks_balancer();
    return retriable_result(response.error_code, response.error_message);
  });
}

bool lacks_in_sync(const admin_client::partition_info& partition) {
  return partition.in_sync.size() < partition.replicas.size();
}

bool any_lacks_in_sync(const std::vector<admin_client::topic_info>& topics) {
  return std::ranges::any_of(topics, [](auto& topic) { return std::ranges::any_of(topic.partitions, lacks_in_sync); });
}

admin_client::partition_info* find_partition_in(std::vector<admin_client::topic_info>& topics, const std::string& name,
                                                std::int32_t number) {
  auto topic = std::ranges::lower_bound(topics, name, {}, &admin_client::topic_info::name);
  auto index = static_cast<std::size_t>(number);
  return topic != topics.end() && topic->name == name && index < topic->partitions.size() ? &topic->partitions[index]
                                                                                          : nullptr;
}

void drop_copying(const wire::list_partition_reassignments_response& moves,
                  std::vector<admin_client::topic_info>& topics) {
  for (const auto& topic : moves.topics)
    for (const auto& move : topic.partitions)
      if (auto* partition = find_partition_in(topics, topic.name, move.partition_index))
        for (auto node : move.adding_replicas)
          if (std::ranges::count(partition->in_sync, node) == 0)
            std::erase(partition->replicas, node);
}

} // namespace

result<wire::move_report> describe_moves(admin_client& admin) {
  wire::list_partition_reassignments_request request;
  request.timeout_ms = std::min(admin.options().wire_timeout_ms(), progress_timeout_ms);
  request.topics.emplace();
  request.include_progress = true;
  auto response = admin.call_any<wire::list_partition_reassignments_response>(request);
  if (!response)
    return fail(std::move(response));
  if (auto good = kafka_result(response->error_code, response->error_message); !good)
    return fail(std::move(good));
  if (response->progress.state.empty())
    return lacks_balancer();
  return std::move(response->progress);
}

result<void> set_drained(admin_client& admin, const admin_client::broker_ids& brokers, bool drained,
                         bool validate_only) {
  wire::alter_partition_reassignments_request request;
  (drained ? request.drain : request.undrain) = brokers;
  request.validate_only = validate_only;
  return alter_placement(admin, std::move(request));
}

bool is_cordoned(admin_client& admin, std::int32_t broker) {
  wire::describe_log_dirs_request request;
  request.topics.emplace();
  const auto response = admin.call_broker<wire::describe_log_dirs_response>(broker, request);
  return response && !response->results.empty()
         && std::ranges::all_of(response->results, [](auto& one) { return one.is_cordoned || one.error_code != 0; });
}

result<void> set_pins(admin_client& admin, std::vector<partition_pin> pins, bool validate_only) {
  wire::alter_partition_reassignments_request request;
  request.pins = std::move(pins);
  request.validate_only = validate_only;
  return alter_placement(admin, std::move(request));
}

result<admin_client::outcomes> move_replicas(admin_client& admin, const admin_client::reassignments& targets) {
  return admin_routing{admin}.reassign(targets, true);
}

result<std::vector<admin_client::topic_info>> list_established_replicas(admin_client& admin) {
  auto topics = admin.list_topics();
  if (!topics || !any_lacks_in_sync(*topics))
    return topics;
  auto moves =
      admin.call_any<wire::list_partition_reassignments_response>(wire::list_partition_reassignments_request{});
  if (!moves || moves->error_code != 0)
    return topics;
  drop_copying(*moves, *topics);
  if (!any_lacks_in_sync(*topics))
    return topics;
  // A move may have ended between the two requests.
  auto later = admin.list_topics();
  if (!later)
    return topics;
  for (auto& topic : *topics)
    for (auto& partition : topic.partitions)
      if (auto* now = find_partition_in(*later, topic.name, partition.partition.value());
          now && lacks_in_sync(partition) && now->replicas.size() < partition.replicas.size())
        partition = std::move(*now);
  return topics;
}

} // namespace troupe::admin_requests
