// Changes to users and ACLs. A dry run checks the permission instead of sending the change.
#pragma once

#include "config/cluster/security_entries.hpp"
#include <troupe/security_admin.hpp>

namespace troupe::operations {

/// The user's credentials. Error: it exists although `is_new`, or the reverse.
result<security_admin::user_info> expect_user(admin_client& admin, const std::string& name, bool is_new);
result<void> write_user(admin_client& admin, const config::user_entry& user, const security::secret& password,
                        bool is_dry_run);
/// The mechanisms whose credentials write_user() deletes. Fails if the caller has logged in with one of those.
result<std::vector<std::string>> dropped_mechanisms(const config::user_entry& user,
                                                    const security_admin::user_info& known);
/// Refuses the user whose password the caller has logged in with.
result<void> delete_user(admin_client& admin, const std::string& name, bool is_dry_run);

using acl_list = std::vector<security::acl_binding>;

/// Fails if the broker would refuse the change, for example because it leaves no administrator.
result<void> check_acl_change(admin_client& admin, const acl_list& added, const acl_list& removed);
result<void> add_acls(admin_client& admin, const acl_list& acls, bool is_dry_run);
/// Likewise. Those that only `grant_acls` has created so far no longer end with their actors.
result<void> add_acls_by_hand(admin_client& admin, const acl_list& acls, bool is_dry_run);
/// Exactly these. Returns those that are removed.
result<acl_list> remove_acls(admin_client& admin, const acl_list& acls, bool is_dry_run);

} // namespace troupe::operations
