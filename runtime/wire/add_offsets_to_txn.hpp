// AddOffsetsToTxn (key 25), versions 0 to 4.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct add_offsets_to_txn_request {
  static constexpr auto api = api_key::add_offsets_to_txn;
  static constexpr std::string_view label = "add_offsets_to_txn_request";

  std::string transactional_id;
  std::int64_t producer_id = 0;
  std::int16_t producer_epoch = 0;
  std::string group_id;

  bool operator==(const add_offsets_to_txn_request&) const = default;
};

template <class F>
void describe(F& f, add_offsets_to_txn_request& m) {
  f("transactional_id", m.transactional_id);
  f("producer_id", m.producer_id);
  f("producer_epoch", m.producer_epoch);
  f("group_id", m.group_id);
}

struct add_offsets_to_txn_response {
  static constexpr auto api = api_key::add_offsets_to_txn;
  static constexpr std::string_view label = "add_offsets_to_txn_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;

  bool operator==(const add_offsets_to_txn_response&) const = default;
};

template <class F>
void describe(F& f, add_offsets_to_txn_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
}

} // namespace troupe::wire
