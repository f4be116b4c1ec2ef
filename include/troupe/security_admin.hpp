// Manages a cluster's SCRAM users, ACLs and client quotas, on Troupe or Apache Kafka.
//
//     troupe::security_admin security{admin};
//     security.set_password("alice", password);
//     security.create_acls({{.name = "orders", .principal = "User:alice"}});
//
// Calls block like those of admin_client. Errors include permission_denied, and security_disabled for ACLs on a cluster
// without an authorizer. A call with several items returns the first error; the other items may have been applied.
#pragma once

#include "runtime/security/acl.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/quota.hpp"

#include <troupe/admin.hpp>

namespace troupe {

class security_admin {
public:
  /// `admin` must outlive this object.
  explicit security_admin(admin_client& admin) : admin_(&admin) {}

  using hashes = std::vector<security::scram_hash>;
  using quota_table = std::map<security::quota_entity, std::map<security::quota_type, double>>;

  struct credential_info {
    std::int32_t iterations = 0;
    std::string salt; ///< empty on Apache Kafka
  };
  struct user_info {
    std::map<security::scram_hash, credential_info> credentials;
    bool is_essential = false;     ///< the caller or a super user; Apache Kafka does not tell
    std::string login_mechanism{}; ///< such as "PLAIN", if the caller has logged in to Troupe with this user's password
  };

  result<std::map<std::string, user_info>> list_users() const;
  /// Creates the user or replaces its password, which is salted here and never sent. Credentials for other mechanisms
  /// are deleted, so that the old password stops working.
  result<void> set_password(const std::string& user, const security::secret& password,
                            const hashes& mechanisms = {security::scram_hash::sha_256, security::scram_hash::sha_512},
                            std::int32_t iterations = security::scram_iterations_min) const;
  /// Whether any of the user's credentials is for another password. Needs the Alter permission on the cluster. Always
  /// false on Apache Kafka, which cannot tell.
  result<bool> has_other_password(const std::string& user, const user_info& known,
                                  const security::secret& password) const;
  /// Deletes the user's credentials, but not its ACLs or quotas. Errors: not_found; policy_violation for the
  /// credential that the caller has logged in with.
  result<void> delete_user(const std::string& user) const;

  result<std::vector<security::acl_binding>> list_acls(const security::acl_filter& filter = {}) const;
  /// An ACL that exists is not an error.
  result<void> create_acls(const std::vector<security::acl_binding>& acls) const;
  /// Returns the ACLs that were deleted.
  result<std::vector<security::acl_binding>> delete_acls(const std::vector<security::acl_filter>& filters) const;

  result<quota_table> list_quotas() const;
  /// A change without a value removes the quota.
  result<void> alter_quotas(const std::vector<security::quota_record>& changes, bool validate_only = false) const;

private:
  /// The number of credentials deleted.
  result<int> delete_credentials(const std::string& user, const hashes& except) const;

  admin_client* admin_;
};

} // namespace troupe
