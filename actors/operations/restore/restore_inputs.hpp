// Reads what plan_restore() needs from the object store and from the target cluster.
#pragma once

#include "actors/operations/restore/restore_plan.hpp"
#include "actors/operations/tier/cluster_store.hpp"

namespace troupe::operations {

/// Also checks that the cluster's brokers use `store`. Leaves `topics` empty.
result<restore_target> look_at_target(admin_client& admin, const admin_client::cluster_info& cluster,
                                      const opened_store& store);
/// Adds the topics of the target that have the name of one to restore.
result<void> find_existing_topics(admin_client& admin, const backup& source, const restore_choices& choices,
                                  restore_target& target);
/// Adds the topics of the target that own objects of the topics to restore.
result<void> find_owners(admin_client& admin, const opened_store& store, const backup& source, restore_target& target);
/// After find_existing_topics().
void find_unused_topics(admin_client& admin, restore_target& target);

/// The value of restored_from_key; empty if the topic has none.
result<std::string> restored_from(admin_client& admin, const std::string& topic);

/// After find_existing_topics(). Adds the target's schemas, unless they are the source's anyway.
void find_target_schemas(admin_client& admin, const restore_source& source, restore_target& target);

/// Reads every record of the compacted topics, unless an earlier call has put their manifest into `intact`.
result<restore_source> read_restore_source(objects::object_store& store, const std::string& cluster,
                                           const restore_choices& choices, std::set<std::string>* intact = nullptr);

} // namespace troupe::operations
