// DescribeTransactions (key 65), version 0.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct describe_transactions_request {
  static constexpr auto api = api_key::describe_transactions;
  static constexpr std::string_view label = "describe_transactions_request";

  std::vector<std::string> transactional_ids;

  bool operator==(const describe_transactions_request&) const = default;
};

template <class F>
void describe(F& f, describe_transactions_request& m) {
  f("transactional_ids", m.transactional_ids);
}

struct describe_transactions_response {
  static constexpr auto api = api_key::describe_transactions;
  static constexpr std::string_view label = "describe_transactions_response";

  struct topic_data {
    std::string topic;
    std::vector<std::int32_t> partitions;

    bool operator==(const topic_data&) const = default;
  };
  struct transaction {
    std::int16_t error_code = 0;
    std::string transactional_id;
    std::string transaction_state;
    std::int32_t transaction_timeout_ms = 0;
    std::int64_t transaction_start_time_ms = 0;
    std::int64_t producer_id = 0;
    std::int16_t producer_epoch = 0;
    std::vector<topic_data> topics;

    bool operator==(const transaction&) const = default;
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<transaction> transaction_states;

  bool operator==(const describe_transactions_response&) const = default;
};

template <class F>
void describe(F& f, describe_transactions_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("transaction_states", m.transaction_states);
}

template <class F>
void describe(F& f, describe_transactions_response::transaction& m) {
  f("error_code", m.error_code);
  f("transactional_id", m.transactional_id);
  f("transaction_state", m.transaction_state);
  f("transaction_timeout_ms", m.transaction_timeout_ms);
  f("transaction_start_time_ms", m.transaction_start_time_ms);
  f("producer_id", m.producer_id);
  f("producer_epoch", m.producer_epoch);
  f("topics", m.topics);
}

template <class F>
void describe(F& f, describe_transactions_response::topic_data& m) {
  f("topic", m.topic);
  f("partitions", m.partitions);
}

} // namespace troupe::wire
