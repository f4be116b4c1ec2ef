// ACLs, SCRAM credentials and client quotas as the metadata log stores them. Enumerators have Kafka's numbers.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe::metadata {

enum class acl_resource : std::int8_t { unknown, any, topic, group, cluster, transactional_id, delegation_token, user };
enum class acl_pattern : std::int8_t { unknown, any, match, literal, prefixed };
enum class acl_permission : std::int8_t { unknown, any, deny, allow };
enum class acl_operation : std::int8_t {
  unknown,
  any,
  all,
  read,
  write,
  create,
  remove, ///< Kafka's DELETE
  alter,
  describe,
  cluster_action,
  describe_configs,
  alter_configs,
  idempotent_write,
  create_tokens,
  describe_tokens,
  two_phase_commit,
};

struct acl_binding {
  acl_resource resource = acl_resource::topic;
  std::string name; ///< the literal "*" matches every resource of the type
  acl_pattern pattern = acl_pattern::literal;
  std::string principal;  ///< "User:alice", or "User:*"
  std::string host = "*"; ///< an IP address, a CIDR range, or "*"
  acl_operation operation = acl_operation::all;
  acl_permission permission = acl_permission::allow;

  auto operator<=>(const acl_binding&) const = default;
};

/// Selects bindings. The default selects all.
struct acl_filter {
  acl_resource resource = acl_resource::any;
  std::optional<std::string> name = {};
  acl_pattern pattern = acl_pattern::any;
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  acl_operation operation = acl_operation::any;
  acl_permission permission = acl_permission::any;

  bool operator==(const acl_filter&) const = default;
};

enum class scram_hash : std::int8_t { sha_256 = 1, sha_512 = 2 };

/// A verifier (RFC 5802, section 3). The password cannot be recovered from it.
struct scram_credential {
  std::string salt;
  std::string stored_key;
  std::string server_key;
  std::int32_t iterations = 0;

  bool operator==(const scram_credential&) const = default;
};

/// The clients that a quota applies to. An absent part is not in the entity; an empty one is the default entity.
struct quota_entity {
  std::optional<std::string> user = {};
  std::optional<std::string> client_id = {};
  std::optional<std::string> ip = {};

  auto operator<=>(const quota_entity&) const = default;
};

enum class quota_type : std::int8_t {
  producer_byte_rate,
  consumer_byte_rate,
  request_percentage,
  controller_mutation_rate,
  connection_creation_rate,
};

struct acl_record {
  acl_binding binding;
  bool present = true; ///< false removes it

  bool operator==(const acl_record&) const = default;
};

struct credential_record {
  std::string user;
  scram_hash hash = scram_hash::sha_256;
  std::optional<scram_credential> credential = {}; ///< absent removes it

  bool operator==(const credential_record&) const = default;
};

struct quota_record {
  quota_entity entity;
  quota_type type = quota_type::producer_byte_rate;
  std::optional<double> value = {}; ///< absent removes it

  bool operator==(const quota_record&) const = default;
};

} // namespace troupe::metadata
