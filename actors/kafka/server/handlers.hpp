// The handlers of all APIs that this node answers, one file for each family.
#pragma once

#include "actors/kafka/server/operation.hpp"
#include "actors/kafka/server/session.hpp"

namespace troupe::wire {
struct produce_request;
}

namespace troupe::kafka {

result<operation_ptr> handle_produce(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> start_produce(const operation_context&, const wire::request_header&, wire::produce_request&);
result<operation_ptr> handle_fetch(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_list_offsets(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_offset_for_leader_epoch(const operation_context&, const wire::request_header&,
                                                     const bytes& body);
result<operation_ptr> handle_delete_records(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_describe_producers(const operation_context&, const wire::request_header&,
                                                const bytes& body);
result<operation_ptr> handle_alter_replica_log_dirs(const operation_context&, const wire::request_header&,
                                                    const bytes& body);
result<operation_ptr> handle_describe_log_dirs(const operation_context&, const wire::request_header&,
                                               const bytes& body);
result<operation_ptr> handle_metadata(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_describe_cluster(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_find_coordinator(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_api_versions(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_create_topics(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_delete_topics(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_create_partitions(const operation_context&, const wire::request_header&,
                                               const bytes& body);
result<operation_ptr> handle_describe_topic_partitions(const operation_context&, const wire::request_header&,
                                                       const bytes& body);
result<operation_ptr> handle_describe_configs(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_alter_configs(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_incremental_alter_configs(const operation_context&, const wire::request_header&,
                                                       const bytes& body);
result<operation_ptr> handle_list_config_resources(const operation_context&, const wire::request_header&,
                                                   const bytes& body);
result<operation_ptr> handle_describe_acls(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_create_acls(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_delete_acls(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_describe_client_quotas(const operation_context&, const wire::request_header&,
                                                    const bytes& body);
result<operation_ptr> handle_alter_client_quotas(const operation_context&, const wire::request_header&,
                                                 const bytes& body);
result<operation_ptr> handle_describe_user_scram_credentials(const operation_context&, const wire::request_header&,
                                                             const bytes& body);
result<operation_ptr> handle_alter_user_scram_credentials(const operation_context&, const wire::request_header&,
                                                          const bytes& body);
result<operation_ptr> refuse_delegation_tokens(const operation_context&, const wire::request_header&,
                                               const bytes& body);
result<operation_ptr> handle_elect_leaders(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_alter_partition_reassignments(const operation_context&, const wire::request_header&,
                                                           const bytes& body);
result<operation_ptr> handle_list_partition_reassignments(const operation_context&, const wire::request_header&,
                                                          const bytes& body);
result<operation_ptr> handle_unregister_broker(const operation_context&, const wire::request_header&,
                                               const bytes& body);
result<operation_ptr> handle_describe_quorum(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_update_features(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_add_raft_voter(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_remove_raft_voter(const operation_context&, const wire::request_header&,
                                               const bytes& body);
result<operation_ptr> handle_add_partitions_to_txn(const operation_context&, const wire::request_header&,
                                                   const bytes& body);
result<operation_ptr> handle_add_offsets_to_txn(const operation_context&, const wire::request_header&,
                                                const bytes& body);
result<operation_ptr> handle_end_txn(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_write_txn_markers(const operation_context&, const wire::request_header&,
                                               const bytes& body);
result<operation_ptr> handle_describe_transactions(const operation_context&, const wire::request_header&,
                                                   const bytes& body);
result<operation_ptr> handle_list_transactions(const operation_context&, const wire::request_header&,
                                               const bytes& body);
result<operation_ptr> handle_init_producer_id(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_offset_commit(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_txn_offset_commit(const operation_context&, const wire::request_header&,
                                               const bytes& body);
result<operation_ptr> handle_consumer_group_heartbeat(const operation_context&, const wire::request_header&,
                                                      const bytes& body);
result<operation_ptr> handle_consumer_group_describe(const operation_context&, const wire::request_header&,
                                                     const bytes& body);
result<operation_ptr> handle_streams_group_heartbeat(const operation_context&, const wire::request_header&,
                                                     const bytes& body);
result<operation_ptr> handle_streams_group_describe(const operation_context&, const wire::request_header&,
                                                    const bytes& body);
result<operation_ptr> handle_streams_group_topology_description_update(const operation_context&,
                                                                       const wire::request_header&, const bytes& body);
result<operation_ptr> handle_unregister_controller(const operation_context&, const wire::request_header&,
                                                   const bytes& body);
result<operation_ptr> handle_offset_fetch(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_join_group(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_heartbeat(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_leave_group(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_sync_group(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_describe_groups(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_list_groups(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_delete_groups(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_offset_delete(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_read_actor(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_restore_topic(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_describe_tiers(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_alter_link(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_describe_links(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_refill_replica(const operation_context&, const wire::request_header&, const bytes& body);
result<operation_ptr> handle_find_schema_registry(const operation_context&, const wire::request_header&,
                                                  const bytes& body);

} // namespace troupe::kafka
