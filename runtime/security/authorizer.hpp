// Kafka's ACL semantics. A super user may do everything; otherwise a matching DENY wins over any ALLOW, and without a
// matching ALLOW access is denied. A check is a few tree lookups and allocates nothing for ACLs on any host.
#pragma once

#include "runtime/metadata/security_image.hpp"
#include "runtime/security/acl.hpp"
#include "runtime/security/principal.hpp"

#include <set>

namespace troupe::security {

/// Principals separated by semicolons, or by commas before "User:". Error: invalid_config.
result<std::set<std::string>> parse_super_users(std::string text);

class authorizer {
public:
  /// With `allow_if_no_acl`, everyone may access a resource that no ACL applies to.
  authorizer(std::set<std::string> super_users, bool allow_if_no_acl)
      : super_users_(std::move(super_users)), allow_if_no_acl_(allow_if_no_acl) {}

  /// `name` is ignored for the cluster.
  bool allows(const metadata::security_image& image, const principal& client, acl_operation operation,
              acl_resource resource, std::string_view name) const;
  /// Whether the operation is allowed on at least one resource of the type. Linear in the number of ACLs.
  bool allows_some(const metadata::security_image& image, const principal& client, acl_operation operation,
                   acl_resource resource) const;
  /// Whether an ACL for just this resource allows it. A deny of a prefix or of `*` does not count.
  static bool allows_by_name(const metadata::security_image& image, const principal& client, acl_operation operation,
                             acl_resource resource, std::string_view name);

  /// Whether any principal may alter the cluster, and so its ACLs.
  bool has_administrator(const metadata::security_image& image) const;

  bool has_super_users() const { return !super_users_.empty(); }
  bool is_super_user(const principal& client) const {
    return client.is_internal || super_users_.contains(client.name)
           || (client.alias_grants && super_users_.contains(client.alias));
  }

private:
  std::set<std::string> super_users_;
  bool allow_if_no_acl_;
};

} // namespace troupe::security
