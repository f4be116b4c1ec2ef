// WriteTxnMarkers, DescribeTransactions and ListTransactions: finding and aborting hanging transactions (KIP-664).
#include "actors/kafka/handlers/topic_lookup.hpp"
#include "actors/kafka/handlers/transaction_operation.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/coordinator/transaction/transaction_rules.hpp"
#include "runtime/wire/describe_transactions.hpp"
#include "runtime/wire/list_transactions.hpp"
#include "runtime/wire/write_txn_markers.hpp"

#include <re2/re2.h>
#include <set>

namespace troupe::kafka {

namespace {

class write_txn_markers_operation final : public transaction_operation<wire::write_txn_markers_response> {
public:
  void start(const operation_context& context, const wire::request_header&, wire::write_txn_markers_request& request) {
    response_.markers.reserve(request.markers.size()); // the steps point into the response
    for (auto& marker : request.markers) {
      response_.markers.push_back({marker.producer_id, {}});
      auto& topics = response_.markers.back().topics;
      topics.reserve(marker.topics.size());
      for (auto& topic : marker.topics) {
        topics.push_back({topic.name, {}});
        for (auto index : topic.partition_indexes)
          topics.back().partitions.push_back({index, 0});
        for (auto& outcome : topics.back().partitions)
          append(context, marker, find_topic(context.view, topic.name), outcome);
      }
    }
  }

private:
  void append(const operation_context& context, const wire::write_txn_markers_request::marker& wanted,
              const topic_match& topic, wire::topic_errors::partition_error& outcome) {
    auto fill = [&outcome](errc code) { outcome.error_code = wire::number(wire::to_error_code(code)); };
    auto leader = find_partition(context.view, topic, outcome.partition_index);
    if (leader.code != errc::none)
      return fill(leader.code);
    if (wanted.producer_id < 0 || wanted.producer_epoch < 0)
      return fill(errc::invalid_request);
    auto producer = identity_in(wanted);
    marker_request request{expect(context, [fill](auto&, transaction_reply& reply) { fill(reply.code); }),
                           {topic.topic->id, partition_id{outcome.partition_index}},
                           {producer.id, producer.epoch, wanted.transaction_result, wanted.coordinator_epoch},
                           wanted.transaction_version >= 2,
                           context.environment.self};
    caf::anon_send(*leader.actor, marker_append(request, context.environment.clock->wall()));
  }
};

class describe_transactions_operation final : public transaction_operation<wire::describe_transactions_response> {
public:
  void start(const operation_context& context, const wire::request_header&,
             wire::describe_transactions_request& request) {
    std::set<std::string_view> seen;
    for (auto& id : request.transactional_ids)
      if (seen.insert(id).second)
        response_.transaction_states.emplace_back().transactional_id = id;
    for (auto& one : response_.transaction_states)
      ask(context, one.transactional_id, coordinator::describe_transaction{},
          [&one](auto&, transaction_reply& reply) { fill(one, reply); });
  }

private:
  static void fill(wire::describe_transactions_response::transaction& out, const transaction_reply& reply) {
    out.error_code = transaction_error_number(reply.code);
    if (reply.code != errc::none)
      return;
    auto& state = reply.what.transactions.at(0).state;
    out.transaction_state = coordinator::status_name(state.status);
    out.transaction_timeout_ms = state.timeout_ms;
    out.transaction_start_time_ms = state.started_at.value();
    out.producer_id = state.producer.id.value();
    out.producer_epoch = state.producer.epoch.value();
    for (auto& one : state.partitions) {
      if (out.topics.empty() || out.topics.back().topic != one.topic)
        out.topics.push_back({one.topic, {}});
      out.topics.back().partitions.push_back(one.id.partition.value());
    }
  }
};

class list_transactions_operation final : public transaction_operation<wire::list_transactions_response> {
public:
  void start(const operation_context& context, const wire::request_header&, wire::list_transactions_request& request) {
    if (auto& pattern = request.transactional_id_pattern; pattern && !pattern->empty())
      if (pattern->size() > pattern_max_bytes || !pattern_.emplace(*pattern, RE2::Quiet).ok()) {
        response_.error_code = wire::number(wire::error_code::invalid_regular_expression);
        return;
      }
    states_.insert(request.state_filters.begin(), request.state_filters.end());
    for (auto& state : states_)
      if (std::ranges::count(coordinator::transaction_status_names, state) == 0)
        response_.unknown_state_filters.push_back(state);
    producers_.insert(request.producer_id_filters.begin(), request.producer_id_filters.end());
    longer_than_ms_ = request.duration_filter;
    ask(context, {}, coordinator::list_transactions{},
        [this](const operation_context& later, transaction_reply& reply) {
          response_.error_code =
              transaction_error_number(reply.code == errc::none ? errc::none : errc::coordinator_loading);
          auto now = later.environment.clock->wall();
          for (auto& [id, state] : reply.what.transactions)
            if (matches(id, state, now))
              response_.transaction_states.push_back(
                  {std::move(id), state.producer.id.value(), coordinator::status_name(state.status)});
        });
  }

private:
  static constexpr std::size_t pattern_max_bytes = 4 * limits::kib;

  /// As in Kafka, the duration counts from the start of the last transaction, even a completed one.
  bool matches(const std::string& id, const coordinator::transaction_state& state, timestamp_ms now) const {
    return (states_.empty() || states_.contains(coordinator::status_name(state.status)))
           && (producers_.empty() || producers_.contains(state.producer.id.value()))
           && (longer_than_ms_ < 0 || now - state.started_at > longer_than_ms_)
           && (!pattern_ || RE2::FullMatch(id, *pattern_));
  }

  std::set<std::string> states_;
  std::set<std::int64_t> producers_;
  std::int64_t longer_than_ms_ = -1;
  std::optional<RE2> pattern_;
};

} // namespace

result<operation_ptr> handle_write_txn_markers(const operation_context& context, const wire::request_header& header,
                                               const bytes& body) {
  return ask_groups<write_txn_markers_operation, wire::write_txn_markers_request>(context, header, body);
}

result<operation_ptr> handle_describe_transactions(const operation_context& context, const wire::request_header& header,
                                                   const bytes& body) {
  return ask_groups<describe_transactions_operation, wire::describe_transactions_request>(context, header, body);
}

result<operation_ptr> handle_list_transactions(const operation_context& context, const wire::request_header& header,
                                               const bytes& body) {
  return ask_groups<list_transactions_operation, wire::list_transactions_request>(context, header, body);
}

} // namespace troupe::kafka
