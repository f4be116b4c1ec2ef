// DescribeUserScramCredentials and AlterUserScramCredentials (keys 50 and 51), version 0.
//
// Tags from 1000 are Troupe's own and are sent only on request. With them, `troupe plan` learns whether a password has
// changed without sending the password or reading a verifier, and `troupe restore` sets a verifier from a backup.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

struct scram_user_name {
  std::string name = {};
  std::vector<bytes> stored_keys = {}; ///< to compare with the user's, in the order of mechanisms

  bool operator==(const scram_user_name&) const = default;
};

template <class F>
void describe(F& f, scram_user_name& m) {
  f("name", m.name);
  f("stored_keys", m.stored_keys, always.tagged(1000));
}

struct describe_user_scram_credentials_request {
  static constexpr auto api = api_key::describe_user_scram_credentials;
  static constexpr std::string_view label = "describe_user_scram_credentials_request";

  std::optional<std::vector<scram_user_name>> users = {};
  bool include_details = false; ///< salt, is_essential and login_mechanism

  bool operator==(const describe_user_scram_credentials_request&) const = default;
};

template <class F>
void describe(F& f, describe_user_scram_credentials_request& m) {
  f("users", m.users);
  f("include_details", m.include_details, always.tagged(1000));
}

struct scram_credential_info {
  std::int8_t mechanism = 0;
  std::int32_t iterations = 0;
  bytes salt = {}; ///< as in a SCRAM challenge

  bool operator==(const scram_credential_info&) const = default;
};

template <class F>
void describe(F& f, scram_credential_info& m) {
  f("mechanism", m.mechanism);
  f("iterations", m.iterations);
  f("salt", m.salt, always.tagged(1000));
}

struct scram_user_description {
  std::string user = {};
  std::int16_t error_code = 0;
  std::optional<std::string> error_message = {};
  std::vector<scram_credential_info> credential_infos = {};
  bool is_essential = false;        ///< the caller or a super user
  bool keys_match = false;          ///< see stored_keys
  std::string login_mechanism = {}; ///< set if the caller has logged in with this user's password

  bool operator==(const scram_user_description&) const = default;
};

template <class F>
void describe(F& f, scram_user_description& m) {
  f("user", m.user);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("credential_infos", m.credential_infos);
  f("is_essential", m.is_essential, always.tagged(1000));
  f("keys_match", m.keys_match, always.tagged(1001));
  f("login_mechanism", m.login_mechanism, always.tagged(1002));
}

struct describe_user_scram_credentials_response {
  static constexpr auto api = api_key::describe_user_scram_credentials;
  static constexpr std::string_view label = "describe_user_scram_credentials_response";

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message = {};
  std::vector<scram_user_description> results = {};

  bool operator==(const describe_user_scram_credentials_response&) const = default;
};

template <class F>
void describe(F& f, describe_user_scram_credentials_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("results", m.results);
}

struct scram_deletion {
  std::string name = {};
  std::int8_t mechanism = 0;

  bool operator==(const scram_deletion&) const = default;
};

template <class F>
void describe(F& f, scram_deletion& m) {
  f("name", m.name);
  f("mechanism", m.mechanism);
}

struct scram_upsertion {
  std::string name = {};
  std::int8_t mechanism = 0;
  std::int32_t iterations = 0;
  bytes salt = {};
  bytes salted_password = {};
  // A verifier's keys, instead of salted_password.
  bytes stored_key = {};
  bytes server_key = {};

  bool operator==(const scram_upsertion&) const = default;
};

template <class F>
void describe(F& f, scram_upsertion& m) {
  f("name", m.name);
  f("mechanism", m.mechanism);
  f("iterations", m.iterations);
  f("salt", m.salt);
  f("salted_password", m.salted_password);
  f("stored_key", m.stored_key, always.tagged(1000));
  f("server_key", m.server_key, always.tagged(1001));
}

struct alter_user_scram_credentials_request {
  static constexpr auto api = api_key::alter_user_scram_credentials;
  static constexpr std::string_view label = "alter_user_scram_credentials_request";

  std::vector<scram_deletion> deletions = {};
  std::vector<scram_upsertion> upsertions = {};

  bool operator==(const alter_user_scram_credentials_request&) const = default;
};

template <class F>
void describe(F& f, alter_user_scram_credentials_request& m) {
  f("deletions", m.deletions);
  f("upsertions", m.upsertions);
}

struct scram_alteration_result {
  std::string user = {};
  std::int16_t error_code = 0;
  std::optional<std::string> error_message = {};

  bool operator==(const scram_alteration_result&) const = default;
};

template <class F>
void describe(F& f, scram_alteration_result& m) {
  f("user", m.user);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
}

struct alter_user_scram_credentials_response {
  static constexpr auto api = api_key::alter_user_scram_credentials;
  static constexpr std::string_view label = "alter_user_scram_credentials_response";

  std::int32_t throttle_time_ms = 0;
  std::vector<scram_alteration_result> results = {};

  bool operator==(const alter_user_scram_credentials_response&) const = default;
};

template <class F>
void describe(F& f, alter_user_scram_credentials_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("results", m.results);
}

} // namespace troupe::wire
