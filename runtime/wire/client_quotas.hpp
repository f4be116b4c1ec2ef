// DescribeClientQuotas and AlterClientQuotas (keys 48 and 49), versions 0 and 1.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

/// match_type 0: the name in `match`; 1: the default entity; 2: either.
struct quota_filter_component {
  std::string entity_type = {};
  std::int8_t match_type = 0;
  std::optional<std::string> match = {};

  bool operator==(const quota_filter_component&) const = default;
};

template <class F>
void describe(F& f, quota_filter_component& m) {
  f("entity_type", m.entity_type);
  f("match_type", m.match_type);
  f("match", m.match);
}

struct describe_client_quotas_request {
  static constexpr auto api = api_key::describe_client_quotas;
  static constexpr std::string_view label = "describe_client_quotas_request";

  std::vector<quota_filter_component> components = {};
  bool strict = false;
  bool include_traffic = false; ///< only Troupe has it

  bool operator==(const describe_client_quotas_request&) const = default;
};

template <class F>
void describe(F& f, describe_client_quotas_request& m) {
  f("components", m.components);
  f("strict", m.strict);
  f("include_traffic", m.include_traffic, since(1).tagged(1000));
}

/// A null name is the default entity.
struct quota_entity_part {
  std::string entity_type = {};
  std::optional<std::string> entity_name = {};

  bool operator==(const quota_entity_part&) const = default;
};

template <class F>
void describe(F& f, quota_entity_part& m) {
  f("entity_type", m.entity_type);
  f("entity_name", m.entity_name);
}

struct quota_value {
  std::string key = {};
  double value = 0;

  bool operator==(const quota_value&) const = default;
};

template <class F>
void describe(F& f, quota_value& m) {
  f("key", m.key);
  f("value", m.value);
}

struct quota_entry {
  std::vector<quota_entity_part> entity = {};
  std::vector<quota_value> values = {};

  bool operator==(const quota_entry&) const = default;
};

template <class F>
void describe(F& f, quota_entry& m) {
  f("entity", m.entity);
  f("values", m.values);
}

/// The open connections and the traffic of a user and client id. A broker reports running totals.
struct client_counters {
  std::string user = {};
  std::string client_id = {};
  std::int32_t connections = 0;
  std::int64_t requests = 0;
  std::int64_t received_bytes = 0;
  std::int64_t sent_bytes = 0;

  bool operator==(const client_counters&) const = default;
};

template <class F>
void describe(F& f, client_counters& m) {
  f("user", m.user);
  f("client_id", m.client_id);
  f("connections", m.connections);
  f("requests", m.requests);
  f("received_bytes", m.received_bytes);
  f("sent_bytes", m.sent_bytes);
}

struct describe_client_quotas_response {
  static constexpr auto api = api_key::describe_client_quotas;
  static constexpr std::string_view label = "describe_client_quotas_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message = {};
  std::optional<std::vector<quota_entry>> entries = {};
  std::optional<std::vector<client_counters>> traffic = {}; ///< with include_traffic

  bool operator==(const describe_client_quotas_response&) const = default;
};

template <class F>
void describe(F& f, describe_client_quotas_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("entries", m.entries);
  f("traffic", m.traffic, since(1).tagged(1000));
}

struct quota_operation {
  std::string key = {};
  double value = 0;
  bool remove = false;

  bool operator==(const quota_operation&) const = default;
};

template <class F>
void describe(F& f, quota_operation& m) {
  f("key", m.key);
  f("value", m.value);
  f("remove", m.remove);
}

struct quota_alteration {
  std::vector<quota_entity_part> entity = {};
  std::vector<quota_operation> ops = {};

  bool operator==(const quota_alteration&) const = default;
};

template <class F>
void describe(F& f, quota_alteration& m) {
  f("entity", m.entity);
  f("ops", m.ops);
}

struct alter_client_quotas_request {
  static constexpr auto api = api_key::alter_client_quotas;
  static constexpr std::string_view label = "alter_client_quotas_request";

  std::vector<quota_alteration> entries = {};
  bool validate_only = false;

  bool operator==(const alter_client_quotas_request&) const = default;
};

template <class F>
void describe(F& f, alter_client_quotas_request& m) {
  f("entries", m.entries);
  f("validate_only", m.validate_only);
}

struct quota_alteration_result {
  std::int16_t error_code = 0;
  std::optional<std::string> error_message = {};
  std::vector<quota_entity_part> entity = {};

  bool operator==(const quota_alteration_result&) const = default;
};

template <class F>
void describe(F& f, quota_alteration_result& m) {
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("entity", m.entity);
}

struct alter_client_quotas_response {
  static constexpr auto api = api_key::alter_client_quotas;
  static constexpr std::string_view label = "alter_client_quotas_response";

  std::int32_t throttle_time_ms = 0;
  std::vector<quota_alteration_result> entries = {};

  bool operator==(const alter_client_quotas_response&) const = default;
};

template <class F>
void describe(F& f, alter_client_quotas_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("entries", m.entries);
}

} // namespace troupe::wire
