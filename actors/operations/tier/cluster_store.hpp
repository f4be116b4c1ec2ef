// For commands that use a running cluster together with its object store.
#pragma once

#include "actors/operations/moment.hpp"
#include "actors/operations/number_text.hpp"
#include "actors/operations/tier/backup.hpp"
#include "actors/operations/tier_problems.hpp"
#include "runtime/object_store/open_store.hpp"
#include <troupe/admin.hpp>

namespace troupe::operations {

struct opened_store {
  std::shared_ptr<objects::object_store> objects;
  std::string url;     ///< without a cluster's folder or a trailing slash
  std::string cluster; ///< empty: neither the URL nor --cluster names one
};

/// The URL is that of a store, or of a cluster's folder in it.
result<opened_store> open_backup_store(objects::store_settings settings, const std::string& cluster);

/// Fails if there is none, and then names the object_store of the cluster, if one responds.
result<std::vector<stored_cluster>> find_backups(const opened_store& store, admin_client* admin);

/// Checks that the brokers of `cluster` use `store`.
result<void> check_cluster_store(admin_client& admin, const std::string& cluster, const opened_store& store);

} // namespace troupe::operations
