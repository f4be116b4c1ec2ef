// ListTransactions (key 66), versions 0 to 2.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct list_transactions_request {
  static constexpr auto api = api_key::list_transactions;
  static constexpr std::string_view label = "list_transactions_request";

  std::vector<std::string> state_filters;
  std::vector<std::int64_t> producer_id_filters;
  std::int64_t duration_filter = -1;
  std::optional<std::string> transactional_id_pattern;

  bool operator==(const list_transactions_request&) const = default;
};

template <class F>
void describe(F& f, list_transactions_request& m) {
  f("state_filters", m.state_filters);
  f("producer_id_filters", m.producer_id_filters);
  f("duration_filter", m.duration_filter, since(1));
  f("transactional_id_pattern", m.transactional_id_pattern, since(2));
}

struct list_transactions_response {
  static constexpr auto api = api_key::list_transactions;
  static constexpr std::string_view label = "list_transactions_response";

  struct transaction {
    std::string transactional_id;
    std::int64_t producer_id = 0;
    std::string transaction_state;

    bool operator==(const transaction&) const = default;
  };

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::vector<std::string> unknown_state_filters;
  std::vector<transaction> transaction_states;

  bool operator==(const list_transactions_response&) const = default;
};

template <class F>
void describe(F& f, list_transactions_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("unknown_state_filters", m.unknown_state_filters);
  f("transaction_states", m.transaction_states);
}

template <class F>
void describe(F& f, list_transactions_response::transaction& m) {
  f("transactional_id", m.transactional_id);
  f("producer_id", m.producer_id);
  f("transaction_state", m.transaction_state);
}

} // namespace troupe::wire
