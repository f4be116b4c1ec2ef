// The authorization rules of idempotent producers and transactions.
#pragma once

#include "actors/kafka/access/partition_errors.hpp"
#include "runtime/wire/add_offsets_to_txn.hpp"
#include "runtime/wire/add_partitions_to_txn.hpp"
#include "runtime/wire/describe_transactions.hpp"
#include "runtime/wire/end_txn.hpp"
#include "runtime/wire/init_producer_id.hpp"
#include "runtime/wire/list_transactions.hpp"
#include "runtime/wire/txn_offset_commit.hpp"
#include "runtime/wire/write_txn_markers.hpp"

namespace troupe::kafka::rules {

inline void init_producer_id(guard<wire::init_producer_id_request, wire::init_producer_id_response>& call) {
  if (call.request.transactional_id)
    call.require(op::write, on::transactional_id, *call.request.transactional_id);
  else if (!call.client.has_on_some_topic(op::write)) // KIP-679
    call.require(op::idempotent_write, on::cluster);
  if (call.refusal)
    call.refusal->producer_epoch = -1;
}

inline void
add_partitions_to_txn(guard<wire::add_partitions_to_txn_request, wire::add_partitions_to_txn_response>& call) {
  constexpr wire::api_version brokers_only_since = 4;
  if (call.header.version >= brokers_only_since) {
    call.require(op::cluster_action, on::cluster);
    return;
  }
  const auto& topics = call.request.topics;
  if (!call.require(op::write, on::transactional_id, call.request.transactional_id)) {
    fail_topics(topics, call.refusal->topics, call.code);
    return;
  }
  if (std::all_of(topics.begin(), topics.end(),
                  [&](const auto& topic) { return call.client.has(op::write, on::topic, topic.name); }))
    return;
  call.refuse(on::topic);
  for (const auto& topic : topics) {
    auto code = call.denial(op::write, on::topic, topic.name);
    fail_partitions(topic, call.refusal->topics.emplace_back(),
                    code != 0 ? code : wire::number(wire::error_code::operation_not_attempted));
  }
}

inline void add_offsets_to_txn(guard<wire::add_offsets_to_txn_request, wire::add_offsets_to_txn_response>& call) {
  call.require(op::write, on::transactional_id, call.request.transactional_id);
  call.require(op::read, on::group, call.request.group_id);
}

inline void txn_offset_commit(guard<wire::txn_offset_commit_request, wire::txn_offset_commit_response>& call) {
  call.require(op::write, on::transactional_id, call.request.transactional_id);
  if (call.require(op::read, on::group, call.request.group_id))
    screen_topics(call, call.request.topics, &wire::txn_offset_commit_response::topics, op::read);
  else
    fail_topics(call.request.topics, call.refusal->topics, call.code);
}

inline void end_txn(guard<wire::end_txn_request, wire::end_txn_response>& call) {
  call.require(op::write, on::transactional_id, call.request.transactional_id);
}

inline void write_txn_markers(guard<wire::write_txn_markers_request, wire::write_txn_markers_response>& call) {
  if (call.client.has(op::alter, on::cluster) || call.require(op::cluster_action, on::cluster))
    return;
  for (const auto& marker : call.request.markers) {
    auto& outcome = call.refusal->markers.emplace_back();
    outcome.producer_id = marker.producer_id;
    fail_topics(marker.topics, outcome.topics, call.code);
  }
}

inline void
describe_transactions(guard<wire::describe_transactions_request, wire::describe_transactions_response>& call) {
  call.screen(call.request.transactional_ids, &wire::describe_transactions_response::transaction_states,
              [&](const std::string& id, auto& outcome) {
                outcome.transactional_id = id;
                return call.denial(op::describe, on::transactional_id, id);
              });
  call.amend([](wire::describe_transactions_response& response, const permissions& client) {
    for (auto& state : response.transaction_states)
      std::erase_if(state.topics, [&](const auto& topic) { return !client.has(op::describe, on::topic, topic.topic); });
  });
}

inline void list_transactions(guard<wire::list_transactions_request, wire::list_transactions_response>& call) {
  call.amend([](wire::list_transactions_response& response, const permissions& client) {
    std::erase_if(response.transaction_states, [&](const auto& state) {
      return !client.has(op::describe, on::transactional_id, state.transactional_id);
    });
  });
}

} // namespace troupe::kafka::rules
