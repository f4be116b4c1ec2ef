// What a cluster uploads when an upgrade gives every topic a backup.
#pragma once

#include <string>
#include <troupe/admin.hpp>

namespace troupe::operations {

/// States the topics' number and size, or why those are unknown. Empty if the cluster has no object store.
std::string first_backups_text(admin_client& admin);

} // namespace troupe::operations
