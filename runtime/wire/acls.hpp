// DescribeAcls, CreateAcls and DeleteAcls (keys 29 to 31), versions 1 to 3.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct acl_filter_fields {
  std::int8_t resource_type = 0;
  std::optional<std::string> resource_name = {};
  std::int8_t pattern_type = 0;
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  std::int8_t operation = 0;
  std::int8_t permission_type = 0;

  bool operator==(const acl_filter_fields&) const = default;
};

template <class F>
void describe(F& f, acl_filter_fields& m) {
  f("resource_type", m.resource_type);
  f("resource_name", m.resource_name);
  f("pattern_type", m.pattern_type);
  f("principal", m.principal);
  f("host", m.host);
  f("operation", m.operation);
  f("permission_type", m.permission_type);
}

struct acl_creation {
  std::int8_t resource_type = 0;
  std::string resource_name = {};
  std::int8_t pattern_type = 0;
  std::string principal = {};
  std::string host = {};
  std::int8_t operation = 0;
  std::int8_t permission_type = 0;

  bool operator==(const acl_creation&) const = default;
};

template <class F>
void describe(F& f, acl_creation& m) {
  f("resource_type", m.resource_type);
  f("resource_name", m.resource_name);
  f("pattern_type", m.pattern_type);
  f("principal", m.principal);
  f("host", m.host);
  f("operation", m.operation);
  f("permission_type", m.permission_type);
}

struct describe_acls_request : acl_filter_fields {
  static constexpr auto api = api_key::describe_acls;
  static constexpr std::string_view label = "describe_acls_request";

  /// Troupe's own, for a dry run: the request fails if this change would. CreateAcls and DeleteAcls cannot have such a
  /// tag, because a broker that skips it would make the change.
  std::vector<acl_creation> planned_creations = {};
  std::vector<acl_filter_fields> planned_deletions = {};

  bool operator==(const describe_acls_request&) const = default;
};

template <class F>
void describe(F& f, describe_acls_request& m) {
  describe(f, static_cast<acl_filter_fields&>(m));
  f("planned_creations", m.planned_creations, since(2).tagged(1000));
  f("planned_deletions", m.planned_deletions, since(2).tagged(1001));
}

struct acl_description {
  std::string principal = {};
  std::string host = {};
  std::int8_t operation = 0;
  std::int8_t permission_type = 0;

  bool operator==(const acl_description&) const = default;
};

template <class F>
void describe(F& f, acl_description& m) {
  f("principal", m.principal);
  f("host", m.host);
  f("operation", m.operation);
  f("permission_type", m.permission_type);
}

struct describe_acls_resource {
  std::int8_t resource_type = 0;
  std::string resource_name = {};
  std::int8_t pattern_type = 0;
  std::vector<acl_description> acls = {};

  bool operator==(const describe_acls_resource&) const = default;
};

template <class F>
void describe(F& f, describe_acls_resource& m) {
  f("resource_type", m.resource_type);
  f("resource_name", m.resource_name);
  f("pattern_type", m.pattern_type);
  f("acls", m.acls);
}

struct describe_acls_response {
  static constexpr auto api = api_key::describe_acls;
  static constexpr std::string_view label = "describe_acls_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message = {};
  std::vector<describe_acls_resource> resources = {};

  bool operator==(const describe_acls_response&) const = default;
};

template <class F>
void describe(F& f, describe_acls_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("resources", m.resources);
}

struct create_acls_request {
  static constexpr auto api = api_key::create_acls;
  static constexpr std::string_view label = "create_acls_request";

  std::vector<acl_creation> creations = {};

  bool operator==(const create_acls_request&) const = default;
};

template <class F>
void describe(F& f, create_acls_request& m) {
  f("creations", m.creations);
}

struct acl_creation_result {
  std::int16_t error_code = 0;
  std::optional<std::string> error_message = {};

  bool operator==(const acl_creation_result&) const = default;
};

template <class F>
void describe(F& f, acl_creation_result& m) {
  f("error_code", m.error_code);
  f("error_message", m.error_message);
}

struct create_acls_response {
  static constexpr auto api = api_key::create_acls;
  static constexpr std::string_view label = "create_acls_response";

  std::int32_t throttle_time_ms = 0;
  std::vector<acl_creation_result> results = {};

  bool operator==(const create_acls_response&) const = default;
};

template <class F>
void describe(F& f, create_acls_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("results", m.results);
}

struct delete_acls_request {
  static constexpr auto api = api_key::delete_acls;
  static constexpr std::string_view label = "delete_acls_request";

  std::vector<acl_filter_fields> filters = {};

  bool operator==(const delete_acls_request&) const = default;
};

template <class F>
void describe(F& f, delete_acls_request& m) {
  f("filters", m.filters);
}

struct deleted_acl {
  std::int16_t error_code = 0;
  std::optional<std::string> error_message = {};
  acl_creation acl = {};

  bool operator==(const deleted_acl&) const = default;
};

template <class F>
void describe(F& f, deleted_acl& m) {
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  describe(f, m.acl);
}

struct acl_filter_result {
  std::int16_t error_code = 0;
  std::optional<std::string> error_message = {};
  std::vector<deleted_acl> matching_acls = {};

  bool operator==(const acl_filter_result&) const = default;
};

template <class F>
void describe(F& f, acl_filter_result& m) {
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("matching_acls", m.matching_acls);
}

struct delete_acls_response {
  static constexpr auto api = api_key::delete_acls;
  static constexpr std::string_view label = "delete_acls_response";

  std::int32_t throttle_time_ms = 0;
  std::vector<acl_filter_result> filter_results = {};

  bool operator==(const delete_acls_response&) const = default;
};

template <class F>
void describe(F& f, delete_acls_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("filter_results", m.filter_results);
}

} // namespace troupe::wire
