// The delegation token APIs (keys 38 to 41). Troupe only refuses them.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct token_principal {
  std::string principal_type = {};
  std::string principal_name = {};

  bool operator==(const token_principal&) const = default;
};

template <class F>
void describe(F& f, token_principal& m) {
  f("principal_type", m.principal_type);
  f("principal_name", m.principal_name);
}

struct token_details {
  token_principal owner = {};
  std::string token_requester_principal_type = {};
  std::string token_requester_principal_name = {};
  std::int64_t issue_timestamp_ms = 0;
  std::int64_t expiry_timestamp_ms = 0;
  std::int64_t max_timestamp_ms = 0;
  std::string token_id = {};
  bytes hmac = {};

  bool operator==(const token_details&) const = default;
};

template <class F>
void describe(F& f, token_details& m) {
  describe(f, m.owner);
  f("token_requester_principal_type", m.token_requester_principal_type, since(3));
  f("token_requester_principal_name", m.token_requester_principal_name, since(3));
  f("issue_timestamp_ms", m.issue_timestamp_ms);
  f("expiry_timestamp_ms", m.expiry_timestamp_ms);
  f("max_timestamp_ms", m.max_timestamp_ms);
  f("token_id", m.token_id);
  f("hmac", m.hmac);
}

struct create_delegation_token_request {
  static constexpr auto api = api_key::create_delegation_token;
  static constexpr std::string_view label = "create_delegation_token_request";

  std::optional<std::string> owner_principal_type = {};
  std::optional<std::string> owner_principal_name = {};
  std::vector<token_principal> renewers = {};
  std::int64_t max_lifetime_ms = 0;

  bool operator==(const create_delegation_token_request&) const = default;
};

template <class F>
void describe(F& f, create_delegation_token_request& m) {
  f("owner_principal_type", m.owner_principal_type, since(3));
  f("owner_principal_name", m.owner_principal_name, since(3));
  f("renewers", m.renewers);
  f("max_lifetime_ms", m.max_lifetime_ms);
}

struct create_delegation_token_response {
  static constexpr auto api = api_key::create_delegation_token;
  static constexpr std::string_view label = "create_delegation_token_response";

  std::int16_t error_code = 0;
  token_details token = {};
  std::int32_t throttle_time_ms = 0;

  bool operator==(const create_delegation_token_response&) const = default;
};

template <class F>
void describe(F& f, create_delegation_token_response& m) {
  f("error_code", m.error_code);
  describe(f, m.token);
  f("throttle_time_ms", m.throttle_time_ms);
}

struct token_period {
  bytes hmac = {};
  std::int64_t period_ms = 0;

  bool operator==(const token_period&) const = default;
};

template <class F>
void describe(F& f, token_period& m) {
  f("hmac", m.hmac);
  f("period_ms", m.period_ms);
}

struct token_expiry {
  std::int16_t error_code = 0;
  std::int64_t expiry_timestamp_ms = 0;
  std::int32_t throttle_time_ms = 0;

  bool operator==(const token_expiry&) const = default;
};

template <class F>
void describe(F& f, token_expiry& m) {
  f("error_code", m.error_code);
  f("expiry_timestamp_ms", m.expiry_timestamp_ms);
  f("throttle_time_ms", m.throttle_time_ms);
}

struct renew_delegation_token_request : token_period {
  static constexpr auto api = api_key::renew_delegation_token;
  static constexpr std::string_view label = "renew_delegation_token_request";

  bool operator==(const renew_delegation_token_request&) const = default;
};

struct renew_delegation_token_response : token_expiry {
  static constexpr auto api = api_key::renew_delegation_token;
  static constexpr std::string_view label = "renew_delegation_token_response";

  bool operator==(const renew_delegation_token_response&) const = default;
};

struct expire_delegation_token_request : token_period {
  static constexpr auto api = api_key::expire_delegation_token;
  static constexpr std::string_view label = "expire_delegation_token_request";

  bool operator==(const expire_delegation_token_request&) const = default;
};

struct expire_delegation_token_response : token_expiry {
  static constexpr auto api = api_key::expire_delegation_token;
  static constexpr std::string_view label = "expire_delegation_token_response";

  bool operator==(const expire_delegation_token_response&) const = default;
};

struct describe_delegation_token_request {
  static constexpr auto api = api_key::describe_delegation_token;
  static constexpr std::string_view label = "describe_delegation_token_request";

  std::optional<std::vector<token_principal>> owners = {};

  bool operator==(const describe_delegation_token_request&) const = default;
};

template <class F>
void describe(F& f, describe_delegation_token_request& m) {
  f("owners", m.owners);
}

struct described_token {
  token_details token = {};
  std::vector<token_principal> renewers = {};

  bool operator==(const described_token&) const = default;
};

template <class F>
void describe(F& f, described_token& m) {
  describe(f, m.token);
  f("renewers", m.renewers);
}

struct describe_delegation_token_response {
  static constexpr auto api = api_key::describe_delegation_token;
  static constexpr std::string_view label = "describe_delegation_token_response";

  std::int16_t error_code = 0;
  std::vector<described_token> tokens = {};
  std::int32_t throttle_time_ms = 0;

  bool operator==(const describe_delegation_token_response&) const = default;
};

template <class F>
void describe(F& f, describe_delegation_token_response& m) {
  f("error_code", m.error_code);
  f("tokens", m.tokens);
  f("throttle_time_ms", m.throttle_time_ms);
}

} // namespace troupe::wire
