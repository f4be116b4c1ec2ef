// WriteTxnMarkers (key 27), versions 1 to 2. Admin clients use it to abort a hanging transaction (KIP-664).
#pragma once

#include "runtime/wire/message.hpp"
#include "runtime/wire/topic_errors.hpp"

namespace troupe::wire {

struct write_txn_markers_request {
  static constexpr auto api = api_key::write_txn_markers;
  static constexpr std::string_view label = "write_txn_markers_request";

  struct topic_request {
    std::string name;
    std::vector<std::int32_t> partition_indexes;

    bool operator==(const topic_request&) const = default;
  };
  struct marker {
    std::int64_t producer_id = 0;
    std::int16_t producer_epoch = 0;
    bool transaction_result = false;
    std::vector<topic_request> topics;
    std::int32_t coordinator_epoch = 0;
    std::int8_t transaction_version = 0;

    bool operator==(const marker&) const = default;
  };

  std::vector<marker> markers;

  bool operator==(const write_txn_markers_request&) const = default;
};

template <class F>
void describe(F& f, write_txn_markers_request& m) {
  f("markers", m.markers);
}

template <class F>
void describe(F& f, write_txn_markers_request::marker& m) {
  f("producer_id", m.producer_id);
  f("producer_epoch", m.producer_epoch);
  f("transaction_result", m.transaction_result);
  f("topics", m.topics);
  f("coordinator_epoch", m.coordinator_epoch);
  f("transaction_version", m.transaction_version, since(2));
}

template <class F>
void describe(F& f, write_txn_markers_request::topic_request& m) {
  f("name", m.name);
  f("partition_indexes", m.partition_indexes);
}

struct write_txn_markers_response {
  static constexpr auto api = api_key::write_txn_markers;
  static constexpr std::string_view label = "write_txn_markers_response";

  struct marker_result {
    std::int64_t producer_id = 0;
    std::vector<topic_errors> topics;

    bool operator==(const marker_result&) const = default;
  };

  std::vector<marker_result> markers;

  bool operator==(const write_txn_markers_response&) const = default;
};

template <class F>
void describe(F& f, write_txn_markers_response& m) {
  f("markers", m.markers);
}

template <class F>
void describe(F& f, write_txn_markers_response::marker_result& m) {
  f("producer_id", m.producer_id);
  f("topics", m.topics);
}

} // namespace troupe::wire
