// The ACLs, users and quotas of a metadata image. Copies share their storage, and a change costs O(log n).
#pragma once

#include "runtime/metadata/basic_types.hpp"
#include "runtime/metadata/persistent_map.hpp"
#include "runtime/metadata/security_types.hpp"
#include <troupe/error.hpp>

#include <map>
#include <tuple>
#include <vector>

namespace troupe::metadata {

constexpr std::size_t acls_max = 1'000'000;
constexpr std::size_t users_max = 100'000;
constexpr std::size_t quota_entities_max = 100'000;
/// Records that one request may write.
constexpr std::size_t security_changes_max = 10'000;
/// Of a resource name, principal, user or client id.
constexpr std::size_t security_name_max_bytes = 1'024;

class security_image {
public:
  using acl_key = std::tuple<acl_resource, acl_pattern, std::string>;
  using acls_by_principal = persistent_map<std::string, std::vector<acl_binding>>;
  using user_credentials = std::map<scram_hash, scram_credential>;
  using quota_values = std::map<quota_type, double>;

  const persistent_map<acl_key, acls_by_principal>& acls() const { return acls_; }
  const persistent_map<std::string, user_credentials>& users() const { return users_; }
  const persistent_map<quota_entity, quota_values>& quotas() const { return quotas_; }

  std::size_t acl_count() const { return acl_count_; }
  /// Whether a user has ever existed.
  bool had_users() const { return had_users_; }

  /// In the order of resource type, pattern type, name and principal.
  std::vector<acl_binding> find_acls(const acl_filter& filter) const;
  /// Null if the user has no such credential.
  const scram_credential* find_credential(std::string_view user, scram_hash hash) const;

  /// Replaying a record twice changes nothing.
  void replay(const acl_record& change);
  void replay(const credential_record& change);
  void replay(const quota_record& change);
  /// The records that rebuild this image.
  std::vector<record> snapshot() const;

private:
  persistent_map<acl_key, acls_by_principal> acls_;
  persistent_map<std::string, user_credentials> users_;
  persistent_map<quota_entity, quota_values> quotas_;
  std::size_t acl_count_ = 0;
  bool had_users_ = false;
};

} // namespace troupe::metadata
