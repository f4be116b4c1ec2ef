// AddPartitionsToTxn (key 24), versions 0 to 5. Clients use versions 0 to 3; later ones are for brokers (KIP-890).
#pragma once

#include "runtime/wire/message.hpp"
#include "runtime/wire/topic_errors.hpp"

namespace troupe::wire {

struct add_partitions_to_txn_request {
  static constexpr auto api = api_key::add_partitions_to_txn;
  static constexpr std::string_view label = "add_partitions_to_txn_request";

  struct topic_request {
    std::string name;
    std::vector<std::int32_t> partitions;

    bool operator==(const topic_request&) const = default;
  };
  struct transaction {
    std::string transactional_id;
    std::int64_t producer_id = 0;
    std::int16_t producer_epoch = 0;
    bool verify_only = false;
    std::vector<topic_request> topics;

    bool operator==(const transaction&) const = default;
  };

  std::vector<transaction> transactions;
  std::string transactional_id;
  std::int64_t producer_id = 0;
  std::int16_t producer_epoch = 0;
  std::vector<topic_request> topics;

  bool operator==(const add_partitions_to_txn_request&) const = default;
};

template <class F>
void describe(F& f, add_partitions_to_txn_request& m) {
  f("transactions", m.transactions, since(4));
  f("transactional_id", m.transactional_id, until(3));
  f("producer_id", m.producer_id, until(3));
  f("producer_epoch", m.producer_epoch, until(3));
  f("topics", m.topics, until(3));
}

template <class F>
void describe(F& f, add_partitions_to_txn_request::transaction& m) {
  f("transactional_id", m.transactional_id);
  f("producer_id", m.producer_id);
  f("producer_epoch", m.producer_epoch);
  f("verify_only", m.verify_only);
  f("topics", m.topics);
}

template <class F>
void describe(F& f, add_partitions_to_txn_request::topic_request& m) {
  f("name", m.name);
  f("partitions", m.partitions);
}

struct add_partitions_to_txn_response {
  static constexpr auto api = api_key::add_partitions_to_txn;
  static constexpr std::string_view label = "add_partitions_to_txn_response";

  struct transaction_result {
    std::string transactional_id;
    std::vector<topic_errors> topics;

    bool operator==(const transaction_result&) const = default;
  };

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::vector<transaction_result> transactions;
  std::vector<topic_errors> topics;

  bool operator==(const add_partitions_to_txn_response&) const = default;
};

template <class F>
void describe(F& f, add_partitions_to_txn_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code, since(4));
  f("transactions", m.transactions, since(4));
  f("topics", m.topics, until(3));
}

template <class F>
void describe(F& f, add_partitions_to_txn_response::transaction_result& m) {
  f("transactional_id", m.transactional_id);
  f("topics", m.topics);
}

} // namespace troupe::wire
