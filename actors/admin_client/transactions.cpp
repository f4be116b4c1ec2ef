// The admin client's transaction calls.
#include "actors/admin_client/routing.hpp"
#include "runtime/wire/describe_producers.hpp"
#include "runtime/wire/describe_transactions.hpp"
#include "runtime/wire/init_producer_id.hpp"
#include "runtime/wire/list_transactions.hpp"
#include "runtime/wire/write_txn_markers.hpp"

namespace troupe {

result<std::vector<admin_client::transaction_listing>>
admin_client::list_transactions(const std::vector<std::string>& states, std::int64_t min_duration_ms) {
  std::map<std::string, transaction_listing> found;
  auto take = [&](std::int32_t broker, const wire::list_transactions_response& response) -> result<void> {
    if (!response.unknown_state_filters.empty())
      return fail(errc::invalid_argument, "unknown transaction state '" + response.unknown_state_filters.front() + "'");
    for (const auto& one : response.transaction_states)
      found[one.transactional_id] = {one.transactional_id, one.transaction_state, producer_id{one.producer_id}, broker};
    return {};
  };
  wire::list_transactions_request request{states, {}, min_duration_ms, std::nullopt};
  if (states.empty() && min_duration_ms >= 0) // a completed transaction keeps its start time
    request.state_filters = {"Ongoing", "PrepareCommit", "PrepareAbort"};
  return admin_routing{*this}.to_all_brokers<wire::list_transactions_response>(request, take).transform([&] {
    return sorted_values(std::move(found));
  });
}

result<admin_client::transaction_info> admin_client::describe_transaction(const std::string& transactional_id) {
  wire::describe_transactions_response::transaction found;
  auto take = [&](const wire::describe_transactions_response& response) {
    return only_entry_error(response.transaction_states).transform([&] {
      found = response.transaction_states.front();
    });
  };
  auto coordinator = admin_routing{*this}.to_coordinator<wire::describe_transactions_response>(
      coordinator_type::transaction, transactional_id, wire::describe_transactions_request{{transactional_id}}, take);
  if (!coordinator)
    return fail(std::move(coordinator));
  transaction_info info{{transactional_id, found.transaction_state, producer_id{found.producer_id}, *coordinator},
                        producer_epoch{found.producer_epoch},
                        found.transaction_timeout_ms,
                        timestamp_ms{found.transaction_start_time_ms},
                        {}};
  for (const auto& topic : found.topics)
    for (auto partition : topic.partitions)
      info.partitions[topic.topic].emplace_back(partition);
  return info;
}

result<void> admin_client::fence_producer(const std::string& transactional_id) {
  // InitProducerId would create an unknown id, and it replaces the timeout.
  auto before = describe_transaction(transactional_id);
  if (!before)
    return fail(std::move(before));
  wire::init_producer_id_request request{transactional_id, before->timeout_ms};
  auto take = [](const wire::init_producer_id_response& response) { return retriable_result(response.error_code); };
  return admin_routing{*this}
      .to_coordinator<wire::init_producer_id_response>(coordinator_type::transaction, transactional_id, request, take)
      .transform([](std::int32_t) {});
}

result<std::vector<admin_client::producer_info>> admin_client::describe_producers(const topic_info& topic) {
  std::vector<producer_info> found;
  auto take = [&](const wire::describe_producers_response& response) {
    return first_partition_error(response.topics).transform([&] {
      for (const auto& entry : response.topics)
        for (const auto& partition : entry.partitions)
          for (const auto& one : partition.active_producers)
            found.push_back({partition_id{partition.partition_index}, producer_id{one.producer_id},
                             producer_epoch{static_cast<std::int16_t>(one.producer_epoch)}, one.coordinator_epoch,
                             offset{one.current_txn_start_offset}});
    });
  };
  auto send = [&](std::int32_t leader, const std::vector<std::int32_t>& partitions) {
    wire::describe_producers_request request{{{topic.name, partitions}}};
    return call_broker<wire::describe_producers_response>(leader, request)
        .and_then(take)
        .transform_error(naming_permission(wire::api_key::describe_producers));
  };
  return admin_routing{*this}.to_leaders(topic, send).transform([&] { return std::move(found); });
}

result<void> admin_client::abort_hanging_transaction(const std::string& topic, const producer_info& producer) {
  auto take = [](const wire::write_txn_markers_response& response) -> result<void> {
    if (response.markers.empty())
      return fail(errc::malformed, "the WriteTxnMarkers response is empty");
    return first_partition_error(response.markers.front().topics)
        .transform_error(naming_permission(wire::api_key::write_txn_markers));
  };
  auto send = [&](std::int32_t leader, const std::vector<std::int32_t>& partitions) {
    wire::write_txn_markers_request request;
    request.markers.push_back({producer.producer.value(),
                               producer.epoch.value(),
                               false,
                               {{topic, partitions}},
                               std::max(producer.coordinator_epoch, 0)});
    return call_broker<wire::write_txn_markers_response>(leader, request).and_then(take);
  };
  return admin_routing{*this}.to_leaders(topic, {producer.partition}, send);
}

} // namespace troupe
