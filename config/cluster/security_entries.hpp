// Users, ACLs and quotas as people write them, in a topology file or on the command line.
#pragma once

#include "config/text/mistake.hpp"
#include "runtime/security/acl.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/quota.hpp"

namespace troupe::config {

/// The password is read only when it is needed, so a node can load a topology without its secrets.
struct user_entry {
  std::string name;
  std::string password_file;
  std::string password_env;
  std::vector<security::scram_hash> mechanisms{security::scram_hash::sha_256, security::scram_hash::sha_512};
  std::int32_t iterations = security::scram_iterations_min;
  place where;

  result<security::secret> read_password() const;
};

/// Sorted, without duplicates.
result<std::vector<security::scram_hash>> parse_scram_mechanisms(const std::vector<std::string>& names);

/// Stands for one ACL per combination of principal, host, resource and operation.
struct acl_grant {
  std::vector<std::string> principals;
  std::vector<std::string> hosts; ///< none: any host
  std::vector<std::string> topics;
  std::vector<std::string> groups;
  std::vector<std::string> transactional_ids;
  bool cluster = false;
  std::vector<std::string> operations;
  bool producer = false; ///< adds the operations of `kafka-acls --producer`
  bool consumer = false; ///< and of `--consumer`
  bool prefixed = false;
  bool deny = false;

  std::vector<std::pair<security::acl_resource, std::string>> resources() const;
  /// Sorted, without duplicates.
  result<std::vector<security::acl_binding>> expand() const;
};

/// Turns "<default>" into the default entity. An empty name is an error.
result<security::quota_entity> parse_quota_entity(security::quota_entity written);
/// Byte rates may have a unit: "10MiB". Without a value, the result removes the quota.
result<security::quota_record> parse_quota(const security::quota_entity& entity, std::string_view key,
                                           std::optional<std::string_view> value);
std::string format_quota(security::quota_type type, double value);

} // namespace troupe::config
