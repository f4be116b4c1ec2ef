// For commands that use a running cluster together with its object store.
#pragma once

#include "cli/common/session.hpp"
#include "cli/tier/backup.hpp"
#include "cli/tier/store_arguments.hpp"

namespace troupe::command {

/// Opens the store, and connects to the brokers of the --config file unless `connection` names others.
int with_store_and_client(const streams& to, const store_arguments& store, connection_arguments connection,
                          const std::function<int(const opened_store&, admin_client&)>& run);

/// Fails if there is none, and then names the object_store of the cluster, if one responds.
result<std::vector<stored_cluster>> find_backups(const opened_store& store, admin_client* admin);

/// Checks that the brokers of `cluster` use `store`.
result<void> check_cluster_store(admin_client& admin, const std::string& cluster, const opened_store& store);

} // namespace troupe::command
