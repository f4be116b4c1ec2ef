// EndTxn (key 26), versions 0 to 5. Version 5 bumps the producer epoch (KIP-890).
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct end_txn_request {
  static constexpr auto api = api_key::end_txn;
  static constexpr std::string_view label = "end_txn_request";

  std::string transactional_id;
  std::int64_t producer_id = 0;
  std::int16_t producer_epoch = 0;
  bool committed = false;

  bool operator==(const end_txn_request&) const = default;
};

template <class F>
void describe(F& f, end_txn_request& m) {
  f("transactional_id", m.transactional_id);
  f("producer_id", m.producer_id);
  f("producer_epoch", m.producer_epoch);
  f("committed", m.committed);
}

struct end_txn_response {
  static constexpr auto api = api_key::end_txn;
  static constexpr std::string_view label = "end_txn_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;

  bool operator==(const end_txn_response&) const = default;
};

template <class F>
void describe(F& f, end_txn_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("producer_id", m.producer_id, since(5));
  f("producer_epoch", m.producer_epoch, since(5));
}

} // namespace troupe::wire
