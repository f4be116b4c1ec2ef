// ShareFetch (key 78) and ShareAcknowledge (key 79), versions 1 and 2 (KIP-932, KIP-1206, KIP-1222).
//
//     share_session_epoch   0 opens a session, -1 closes it; both APIs count it up together
//     acknowledge_types     one for the range, or one per offset: 0 gap, 1 accept, 2 release, 3 reject, 4 renew;
//                           Troupe's own are 100 postpone and 101 abandon
//     share_acquire_mode    0 rounds max_records up to whole batches, 1 does not
//     retry_order           0 each partition decides, 1 postponed records first, 2 the others first, 3 only the others
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

/// A longer error_message is truncated.
constexpr std::size_t acknowledged_error_max_bytes = 1'024;

struct acknowledgement_batch {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::vector<std::int8_t> acknowledge_types;
  std::string error_message{}; ///< Troupe's own: why the first record has failed, for its dead letter

  bool operator==(const acknowledgement_batch&) const = default;
};

template <class F>
void describe(F& f, acknowledgement_batch& m) {
  f("first_offset", m.first_offset);
  f("last_offset", m.last_offset);
  f("acknowledge_types", m.acknowledge_types);
  f("error_message", m.error_message, since(1).tagged(10'000));
}

struct share_request_partition {
  std::int32_t partition_index = 0;
  std::vector<acknowledgement_batch> acknowledgement_batches;

  bool operator==(const share_request_partition&) const = default;
};

template <class F>
void describe(F& f, share_request_partition& m) {
  f("partition_index", m.partition_index);
  f("acknowledgement_batches", m.acknowledgement_batches);
}

struct share_request_topic {
  troupe::topic_id topic_id;
  std::vector<share_request_partition> partitions;

  bool operator==(const share_request_topic&) const = default;
};

template <class F>
void describe(F& f, share_request_topic& m) {
  f("topic_id", m.topic_id);
  f("partitions", m.partitions);
}

struct forgotten_share_topic {
  troupe::topic_id topic_id;
  std::vector<std::int32_t> partitions;

  bool operator==(const forgotten_share_topic&) const = default;
};

template <class F>
void describe(F& f, forgotten_share_topic& m) {
  f("topic_id", m.topic_id);
  f("partitions", m.partitions);
}

struct share_fetch_request {
  static constexpr auto api = api_key::share_fetch;
  static constexpr std::string_view label = "share_fetch_request";

  std::optional<std::string> group_id;
  std::optional<std::string> member_id;
  std::int32_t share_session_epoch = 0;
  std::int32_t max_wait_ms = 0;
  std::int32_t min_bytes = 0;
  std::int32_t max_bytes = INT32_MAX;
  std::int32_t max_records = 0;
  std::int32_t batch_size = 0;
  std::int8_t share_acquire_mode = 0;
  bool is_renew_ack = false;
  std::vector<share_request_topic> topics;
  std::vector<forgotten_share_topic> forgotten_topics_data;
  // Troupe's; see client::share_options and client::acquire_records.
  bool postpones = false;
  std::int8_t retry_order = 0;
  std::int64_t skips_spent_since_ms = -1;
  bool starts_at_earliest = false;
  bool runs_in_parallel = false;
  bool defaults_to_earliest = false;
  bool defaults_to_committed = false;

  bool operator==(const share_fetch_request&) const = default;
};

template <class F>
void describe(F& f, share_fetch_request& m) {
  f("group_id", m.group_id);
  f("member_id", m.member_id);
  f("share_session_epoch", m.share_session_epoch);
  f("max_wait_ms", m.max_wait_ms);
  f("min_bytes", m.min_bytes);
  f("max_bytes", m.max_bytes);
  f("max_records", m.max_records);
  f("batch_size", m.batch_size);
  f("share_acquire_mode", m.share_acquire_mode, since(2));
  f("is_renew_ack", m.is_renew_ack, since(2));
  f("topics", m.topics);
  f("forgotten_topics_data", m.forgotten_topics_data);
  f("postpones", m.postpones, since(1).tagged(10'000));
  f("retry_order", m.retry_order, since(1).tagged(10'001));
  f("skips_spent_since_ms", m.skips_spent_since_ms, since(1).tagged(10'002), -1);
  f("starts_at_earliest", m.starts_at_earliest, since(1).tagged(10'003));
  f("runs_in_parallel", m.runs_in_parallel, since(1).tagged(10'004));
  f("defaults_to_earliest", m.defaults_to_earliest, since(1).tagged(10'005));
  f("defaults_to_committed", m.defaults_to_committed, since(1).tagged(10'006));
}

struct acquired_range {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::int16_t delivery_count = 0;
  // Troupe's, with `postpones`; see client::acquired_record.
  std::int32_t postponed = -1;
  std::int64_t failing_ms = 0;
  std::int64_t paused_ms = 0;

  bool operator==(const acquired_range&) const = default;
};

template <class F>
void describe(F& f, acquired_range& m) {
  f("first_offset", m.first_offset);
  f("last_offset", m.last_offset);
  f("delivery_count", m.delivery_count);
  f("postponed", m.postponed, since(1).tagged(10'000), -1);
  f("failing_ms", m.failing_ms, since(1).tagged(10'001));
  f("paused_ms", m.paused_ms, since(1).tagged(10'002));
}

struct share_fetched_partition {
  std::int32_t partition_index = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;
  std::int16_t acknowledge_error_code = 0;
  std::optional<std::string> acknowledge_error_message;
  leader_id_and_epoch current_leader;
  record_slices records;
  std::vector<acquired_range> acquired_records;

  bool operator==(const share_fetched_partition&) const = default;
};

template <class F>
void describe(F& f, share_fetched_partition& m) {
  f("partition_index", m.partition_index);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("acknowledge_error_code", m.acknowledge_error_code);
  f("acknowledge_error_message", m.acknowledge_error_message);
  f("current_leader", m.current_leader);
  f("records", m.records);
  f("acquired_records", m.acquired_records);
}

struct share_fetched_topic {
  troupe::topic_id topic_id;
  std::vector<share_fetched_partition> partitions;

  bool operator==(const share_fetched_topic&) const = default;
};

template <class F>
void describe(F& f, share_fetched_topic& m) {
  f("topic_id", m.topic_id);
  f("partitions", m.partitions);
}

struct share_fetch_response {
  static constexpr auto api = api_key::share_fetch;
  static constexpr std::string_view label = "share_fetch_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;
  std::int32_t acquisition_lock_timeout_ms = 0;
  std::vector<share_fetched_topic> responses;
  std::vector<node_endpoint> node_endpoints;

  bool operator==(const share_fetch_response&) const = default;
};

template <class F>
void describe(F& f, share_fetch_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("acquisition_lock_timeout_ms", m.acquisition_lock_timeout_ms);
  f("responses", m.responses);
  f("node_endpoints", m.node_endpoints);
}

struct share_acknowledge_request {
  static constexpr auto api = api_key::share_acknowledge;
  static constexpr std::string_view label = "share_acknowledge_request";

  std::optional<std::string> group_id;
  std::optional<std::string> member_id;
  std::int32_t share_session_epoch = 0;
  bool is_renew_ack = false;
  std::vector<share_request_topic> topics;
  bool undoes_deliveries = false; ///< Troupe's: the records that closing the session releases keep their delivery count

  bool operator==(const share_acknowledge_request&) const = default;
};

template <class F>
void describe(F& f, share_acknowledge_request& m) {
  f("group_id", m.group_id);
  f("member_id", m.member_id);
  f("share_session_epoch", m.share_session_epoch);
  f("is_renew_ack", m.is_renew_ack, since(2));
  f("topics", m.topics);
  f("undoes_deliveries", m.undoes_deliveries, since(1).tagged(10'000));
}

struct share_acknowledged_partition {
  std::int32_t partition_index = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;
  leader_id_and_epoch current_leader;

  bool operator==(const share_acknowledged_partition&) const = default;
};

template <class F>
void describe(F& f, share_acknowledged_partition& m) {
  f("partition_index", m.partition_index);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("current_leader", m.current_leader);
}

struct share_acknowledged_topic {
  troupe::topic_id topic_id;
  std::vector<share_acknowledged_partition> partitions;

  bool operator==(const share_acknowledged_topic&) const = default;
};

template <class F>
void describe(F& f, share_acknowledged_topic& m) {
  f("topic_id", m.topic_id);
  f("partitions", m.partitions);
}

struct share_acknowledge_response {
  static constexpr auto api = api_key::share_acknowledge;
  static constexpr std::string_view label = "share_acknowledge_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message;
  std::int32_t acquisition_lock_timeout_ms = 0;
  std::vector<share_acknowledged_topic> responses;
  std::vector<node_endpoint> node_endpoints;

  bool operator==(const share_acknowledge_response&) const = default;
};

template <class F>
void describe(F& f, share_acknowledge_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("acquisition_lock_timeout_ms", m.acquisition_lock_timeout_ms, since(2));
  f("responses", m.responses);
  f("node_endpoints", m.node_endpoints);
}

} // namespace troupe::wire
