// Every message of runtime/wire, for tests that hold for all of them.
#pragma once

#include "runtime/wire/acls.hpp"
#include "runtime/wire/add_offsets_to_txn.hpp"
#include "runtime/wire/add_partitions_to_txn.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/alter_link.hpp"
#include "runtime/wire/alter_replica_log_dirs.hpp"
#include "runtime/wire/api_versions.hpp"
#include "runtime/wire/client_quotas.hpp"
#include "runtime/wire/consumer_group_describe.hpp"
#include "runtime/wire/consumer_group_heartbeat.hpp"
#include "runtime/wire/create_partitions.hpp"
#include "runtime/wire/create_topics.hpp"
#include "runtime/wire/delegation_tokens.hpp"
#include "runtime/wire/delete_groups.hpp"
#include "runtime/wire/delete_records.hpp"
#include "runtime/wire/delete_topics.hpp"
#include "runtime/wire/describe_cluster.hpp"
#include "runtime/wire/describe_configs.hpp"
#include "runtime/wire/describe_groups.hpp"
#include "runtime/wire/describe_log_dirs.hpp"
#include "runtime/wire/describe_producers.hpp"
#include "runtime/wire/describe_quorum.hpp"
#include "runtime/wire/describe_tiers.hpp"
#include "runtime/wire/describe_topic_partitions.hpp"
#include "runtime/wire/describe_transactions.hpp"
#include "runtime/wire/elect_leaders.hpp"
#include "runtime/wire/end_txn.hpp"
#include "runtime/wire/fetch.hpp"
#include "runtime/wire/find_coordinator.hpp"
#include "runtime/wire/find_schema_registry.hpp"
#include "runtime/wire/heartbeat.hpp"
#include "runtime/wire/init_producer_id.hpp"
#include "runtime/wire/join_group.hpp"
#include "runtime/wire/leave_group.hpp"
#include "runtime/wire/list_config_resources.hpp"
#include "runtime/wire/list_groups.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "runtime/wire/list_transactions.hpp"
#include "runtime/wire/metadata.hpp"
#include "runtime/wire/offset_commit.hpp"
#include "runtime/wire/offset_delete.hpp"
#include "runtime/wire/offset_fetch.hpp"
#include "runtime/wire/offset_for_leader_epoch.hpp"
#include "runtime/wire/partition_reassignments.hpp"
#include "runtime/wire/produce.hpp"
#include "runtime/wire/raft_voters.hpp"
#include "runtime/wire/read_actor.hpp"
#include "runtime/wire/refill_replica.hpp"
#include "runtime/wire/restore_topic.hpp"
#include "runtime/wire/sasl.hpp"
#include "runtime/wire/scram_credentials.hpp"
#include "runtime/wire/share_fetch.hpp"
#include "runtime/wire/share_group.hpp"
#include "runtime/wire/share_group_offsets.hpp"
#include "runtime/wire/streams_group_describe.hpp"
#include "runtime/wire/sync_group.hpp"
#include "runtime/wire/txn_offset_commit.hpp"
#include "runtime/wire/unregister_broker.hpp"
#include "runtime/wire/unregister_controller.hpp"
#include "runtime/wire/update_features.hpp"
#include "runtime/wire/write_txn_markers.hpp"

#include <string>
#include <string_view>

namespace troupe::wire {

template <class F>
void for_each_api_from_key_68(F& f) {
  f.template operator()<consumer_group_heartbeat_request, consumer_group_heartbeat_response>();
  f.template operator()<consumer_group_describe_request, consumer_group_describe_response>();
  f.template operator()<list_config_resources_request, list_config_resources_response>();
  f.template operator()<describe_topic_partitions_request, describe_topic_partitions_response>();
  f.template operator()<share_group_heartbeat_request, share_group_heartbeat_response>();
  f.template operator()<share_group_describe_request, share_group_describe_response>();
  f.template operator()<share_fetch_request, share_fetch_response>();
  f.template operator()<share_acknowledge_request, share_acknowledge_response>();
  f.template operator()<add_raft_voter_request, add_raft_voter_response>();
  f.template operator()<remove_raft_voter_request, remove_raft_voter_response>();
  f.template operator()<streams_group_heartbeat_request, streams_group_heartbeat_response>();
  f.template operator()<streams_group_describe_request, streams_group_describe_response>();
  f.template operator()<describe_share_group_offsets_request, describe_share_group_offsets_response>();
  f.template operator()<alter_share_group_offsets_request, alter_share_group_offsets_response>();
  f.template operator()<delete_share_group_offsets_request, delete_share_group_offsets_response>();
  f.template
  operator()<streams_group_topology_description_update_request, streams_group_topology_description_update_response>();
  f.template operator()<unregister_controller_request, unregister_controller_response>();
}

/// Calls `f.operator()<request, response>()` for each API of Kafka.
template <class F>
void for_each_kafka_api(F&& f) {
  f.template operator()<produce_request, produce_response>();
  f.template operator()<fetch_request, fetch_response>();
  f.template operator()<list_offsets_request, list_offsets_response>();
  f.template operator()<metadata_request, metadata_response>();
  f.template operator()<offset_commit_request, offset_commit_response>();
  f.template operator()<offset_fetch_request, offset_fetch_response>();
  f.template operator()<find_coordinator_request, find_coordinator_response>();
  f.template operator()<join_group_request, join_group_response>();
  f.template operator()<heartbeat_request, heartbeat_response>();
  f.template operator()<leave_group_request, leave_group_response>();
  f.template operator()<sync_group_request, sync_group_response>();
  f.template operator()<describe_groups_request, describe_groups_response>();
  f.template operator()<list_groups_request, list_groups_response>();
  f.template operator()<sasl_handshake_request, sasl_handshake_response>();
  f.template operator()<api_versions_request, api_versions_response>();
  f.template operator()<create_topics_request, create_topics_response>();
  f.template operator()<delete_topics_request, delete_topics_response>();
  f.template operator()<delete_records_request, delete_records_response>();
  f.template operator()<init_producer_id_request, init_producer_id_response>();
  f.template operator()<offset_for_leader_epoch_request, offset_for_leader_epoch_response>();
  f.template operator()<add_partitions_to_txn_request, add_partitions_to_txn_response>();
  f.template operator()<add_offsets_to_txn_request, add_offsets_to_txn_response>();
  f.template operator()<end_txn_request, end_txn_response>();
  f.template operator()<write_txn_markers_request, write_txn_markers_response>();
  f.template operator()<txn_offset_commit_request, txn_offset_commit_response>();
  f.template operator()<describe_acls_request, describe_acls_response>();
  f.template operator()<create_acls_request, create_acls_response>();
  f.template operator()<delete_acls_request, delete_acls_response>();
  f.template operator()<describe_configs_request, describe_configs_response>();
  f.template operator()<alter_configs_request, alter_configs_response>();
  f.template operator()<alter_replica_log_dirs_request, alter_replica_log_dirs_response>();
  f.template operator()<describe_log_dirs_request, describe_log_dirs_response>();
  f.template operator()<sasl_authenticate_request, sasl_authenticate_response>();
  f.template operator()<create_partitions_request, create_partitions_response>();
  f.template operator()<create_delegation_token_request, create_delegation_token_response>();
  f.template operator()<renew_delegation_token_request, renew_delegation_token_response>();
  f.template operator()<expire_delegation_token_request, expire_delegation_token_response>();
  f.template operator()<describe_delegation_token_request, describe_delegation_token_response>();
  f.template operator()<delete_groups_request, delete_groups_response>();
  f.template operator()<elect_leaders_request, elect_leaders_response>();
  f.template operator()<incremental_alter_configs_request, incremental_alter_configs_response>();
  f.template operator()<alter_partition_reassignments_request, alter_partition_reassignments_response>();
  f.template operator()<list_partition_reassignments_request, list_partition_reassignments_response>();
  f.template operator()<offset_delete_request, offset_delete_response>();
  f.template operator()<describe_client_quotas_request, describe_client_quotas_response>();
  f.template operator()<alter_client_quotas_request, alter_client_quotas_response>();
  f.template operator()<describe_user_scram_credentials_request, describe_user_scram_credentials_response>();
  f.template operator()<alter_user_scram_credentials_request, alter_user_scram_credentials_response>();
  f.template operator()<describe_quorum_request, describe_quorum_response>();
  f.template operator()<update_features_request, update_features_response>();
  f.template operator()<describe_cluster_request, describe_cluster_response>();
  f.template operator()<describe_producers_request, describe_producers_response>();
  f.template operator()<unregister_broker_request, unregister_broker_response>();
  f.template operator()<describe_transactions_request, describe_transactions_response>();
  f.template operator()<list_transactions_request, list_transactions_response>();
  for_each_api_from_key_68(f);
}

/// The same, and then for Troupe's own.
template <class F>
void for_each_api(F&& f) {
  for_each_kafka_api(f);
  f.template operator()<read_actor_request, read_actor_response>();
  f.template operator()<restore_topic_request, restore_topic_response>();
  f.template operator()<describe_tiers_request, describe_tiers_response>();
  f.template operator()<alter_link_request, alter_link_response>();
  f.template operator()<describe_links_request, describe_links_response>();
  f.template operator()<find_schema_registry_request, find_schema_registry_response>();
  f.template operator()<refill_replica_request, refill_replica_response>();
}

/// Calls `f.operator()<message>(version)` for each message in each of its versions.
template <class F>
void for_each_message(F&& f) {
  for_each_api([&]<class Request, class Response>() {
    for (auto v = info(Request::api).min; v <= info(Request::api).max; ++v) {
      f.template operator()<Request>(v);
      f.template operator()<Response>(v);
    }
  });
}

template <class T>
bytes encoded(const T& message, api_version version) {
  std::vector<char> out;
  encode(message, version, out);
  return bytes::copy_of({out.data(), out.size()});
}

template <class T>
std::string title(api_version version) {
  return std::string{T::label} + " v" + std::to_string(version);
}

} // namespace troupe::wire
