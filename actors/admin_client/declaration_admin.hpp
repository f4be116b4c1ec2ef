// Reads and changes who has declared a resource. See runtime/metadata/declarations.hpp.
#pragma once

#include "runtime/metadata/declarations.hpp"

#include <troupe/admin.hpp>

namespace troupe::admin_requests {

/// Errors: unsupported_version if the cluster records no owners, and permission_denied.
result<metadata::owners_by_entry> list_declarations(admin_client& admin);

/// Adds and removes these owners. Each entry changes atomically. If the caller lacks the permission for some entries,
/// the others are still changed, and the error is permission_denied.
result<void> alter_declarations(admin_client& admin, const metadata::owners_by_entry& added,
                                const metadata::owners_by_entry& removed = {});

} // namespace troupe::admin_requests
