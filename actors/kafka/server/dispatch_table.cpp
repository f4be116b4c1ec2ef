#include "actors/kafka/server/dispatch_table.hpp"

#include "actors/kafka/access/cluster_rules.hpp"
#include "actors/kafka/access/group_rules.hpp"
#include "actors/kafka/access/refill_rules.hpp"
#include "actors/kafka/access/share_rules.hpp"
#include "actors/kafka/access/streams_rules.hpp"
#include "actors/kafka/access/topic_rules.hpp"
#include "actors/kafka/access/transaction_rules.hpp"
#include "actors/kafka/server/authenticator.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "actors/kafka/share/share_handlers.hpp"

#include <array>

namespace troupe::kafka {

namespace {

using wire::api_key;

/// For APIs whose topics need not be in the request: they come from a fetch session or a listing, and are looked up
/// again while the request waits. Each lookup is authorized.
constexpr auto& checked_on_lookup = allow_all;

constexpr api_row api_rows[] = {
    {api_key::produce, checked<rules::produce, start_produce>, quota_class::produce, handle_produce},
    {api_key::fetch, checked_on_lookup, quota_class::fetch, handle_fetch},
    {api_key::list_offsets, checked<rules::list_offsets>, quota_class::request, handle_list_offsets},
    {api_key::metadata, checked_on_lookup, quota_class::request, handle_metadata},
    {api_key::offset_commit, checked<rules::offset_commit>, quota_class::request, handle_offset_commit},
    {api_key::offset_fetch, checked<rules::offset_fetch>, quota_class::request, handle_offset_fetch},
    {api_key::find_coordinator, checked<rules::find_coordinator>, quota_class::request, handle_find_coordinator},
    {api_key::join_group, checked<rules::join_group>, quota_class::request, handle_join_group},
    {api_key::heartbeat, checked<rules::heartbeat>, quota_class::request, handle_heartbeat},
    {api_key::leave_group, checked<rules::leave_group>, quota_class::request, handle_leave_group},
    {api_key::sync_group, checked<rules::sync_group>, quota_class::request, handle_sync_group},
    {api_key::describe_groups, checked<rules::describe_groups>, quota_class::request, handle_describe_groups},
    {api_key::list_groups, checked<rules::list_groups>, quota_class::request, handle_list_groups},
    {api_key::sasl_handshake, allow_all, quota_class::exempt, handle_sasl_handshake},
    {api_key::api_versions, allow_all, quota_class::request, handle_api_versions},
    {api_key::create_topics, audited<rules::create_topics>, quota_class::request, handle_create_topics},
    {api_key::delete_topics, audited<rules::delete_topics>, quota_class::request, handle_delete_topics},
    {api_key::delete_records, audited<rules::delete_records>, quota_class::request, handle_delete_records},
    {api_key::init_producer_id, checked<rules::init_producer_id>, quota_class::request, handle_init_producer_id},
    {api_key::offset_for_leader_epoch, checked<rules::offset_for_leader_epoch>, quota_class::request,
     handle_offset_for_leader_epoch},
    {api_key::describe_acls, checked<rules::describe_acls>, quota_class::request, handle_describe_acls},
    {api_key::create_acls, audited<rules::create_acls>, quota_class::request, handle_create_acls},
    {api_key::delete_acls, audited<rules::delete_acls>, quota_class::request, handle_delete_acls},
    {api_key::add_partitions_to_txn, checked<rules::add_partitions_to_txn>, quota_class::request,
     handle_add_partitions_to_txn},
    {api_key::add_offsets_to_txn, checked<rules::add_offsets_to_txn>, quota_class::request, handle_add_offsets_to_txn},
    {api_key::end_txn, checked<rules::end_txn>, quota_class::request, handle_end_txn},
    {api_key::write_txn_markers, audited<rules::write_txn_markers>, quota_class::request, handle_write_txn_markers},
    {api_key::txn_offset_commit, checked<rules::txn_offset_commit>, quota_class::request, handle_txn_offset_commit},
    {api_key::describe_configs, checked<rules::describe_configs>, quota_class::request, handle_describe_configs},
    {api_key::alter_configs, audited<rules::alter_configs>, quota_class::request, handle_alter_configs},
    {api_key::alter_replica_log_dirs, audited<rules::alter_replica_log_dirs>, quota_class::request,
     handle_alter_replica_log_dirs},
    {api_key::describe_log_dirs, checked<rules::describe_log_dirs>, quota_class::request, handle_describe_log_dirs},
    {api_key::sasl_authenticate, allow_all, quota_class::exempt, handle_sasl_authenticate},
    {api_key::create_partitions, audited<rules::create_partitions>, quota_class::request, handle_create_partitions},
    {api_key::create_delegation_token, allow_all, quota_class::request, refuse_delegation_tokens},
    {api_key::renew_delegation_token, allow_all, quota_class::request, refuse_delegation_tokens},
    {api_key::expire_delegation_token, allow_all, quota_class::request, refuse_delegation_tokens},
    {api_key::describe_delegation_token, allow_all, quota_class::request, refuse_delegation_tokens},
    {api_key::delete_groups, audited<rules::delete_groups>, quota_class::request, handle_delete_groups},
    {api_key::elect_leaders, audited<rules::elect_leaders>, quota_class::request, handle_elect_leaders},
    {api_key::incremental_alter_configs, audited<rules::incremental_alter_configs>, quota_class::request,
     handle_incremental_alter_configs},
    {api_key::alter_partition_reassignments, audited<rules::alter_partition_reassignments>, quota_class::request,
     handle_alter_partition_reassignments},
    {api_key::list_partition_reassignments, checked<rules::list_partition_reassignments>, quota_class::request,
     handle_list_partition_reassignments},
    {api_key::offset_delete, audited<rules::offset_delete>, quota_class::request, handle_offset_delete},
    {api_key::describe_client_quotas, checked<rules::describe_client_quotas>, quota_class::request,
     handle_describe_client_quotas},
    {api_key::alter_client_quotas, audited<rules::alter_client_quotas>, quota_class::request,
     handle_alter_client_quotas},
    {api_key::describe_user_scram_credentials, checked<rules::describe_user_scram_credentials>, quota_class::request,
     handle_describe_user_scram_credentials},
    {api_key::alter_user_scram_credentials, audited<rules::alter_user_scram_credentials>, quota_class::request,
     handle_alter_user_scram_credentials},
    {api_key::describe_quorum, checked<rules::describe_quorum>, quota_class::request, handle_describe_quorum},
    {api_key::update_features, audited<rules::update_features>, quota_class::request, handle_update_features},
    {api_key::describe_cluster, allow_all, quota_class::request, handle_describe_cluster},
    {api_key::describe_producers, checked<rules::describe_producers>, quota_class::request, handle_describe_producers},
    {api_key::unregister_broker, audited<rules::unregister_broker>, quota_class::request, handle_unregister_broker},
    {api_key::describe_transactions, checked<rules::describe_transactions>, quota_class::request,
     handle_describe_transactions},
    {api_key::list_transactions, checked<rules::list_transactions>, quota_class::request, handle_list_transactions},
    {api_key::consumer_group_heartbeat, checked<rules::consumer_group_heartbeat>, quota_class::request,
     handle_consumer_group_heartbeat},
    {api_key::consumer_group_describe, checked<rules::consumer_group_describe>, quota_class::request,
     handle_consumer_group_describe},
    {api_key::list_config_resources, checked<rules::list_config_resources>, quota_class::request,
     handle_list_config_resources},
    {api_key::describe_topic_partitions, checked_on_lookup, quota_class::request, handle_describe_topic_partitions},
    {api_key::share_group_heartbeat, checked<rules::share_group_heartbeat>, quota_class::request,
     handle_share_group_heartbeat},
    {api_key::share_group_describe, checked<rules::share_group_describe>, quota_class::request,
     handle_share_group_describe},
    {api_key::share_fetch, checked<rules::share_fetch>, quota_class::fetch, handle_share_fetch},
    {api_key::share_acknowledge, checked<rules::share_acknowledge>, quota_class::request, handle_share_acknowledge},
    {api_key::add_raft_voter, audited<rules::add_raft_voter>, quota_class::request, handle_add_raft_voter},
    {api_key::remove_raft_voter, audited<rules::remove_raft_voter>, quota_class::request, handle_remove_raft_voter},
    {api_key::streams_group_heartbeat, checked<rules::streams_group_heartbeat>, quota_class::request,
     handle_streams_group_heartbeat},
    {api_key::streams_group_describe, checked<rules::streams_group_describe>, quota_class::request,
     handle_streams_group_describe},
    {api_key::describe_share_group_offsets, checked<rules::describe_share_group_offsets>, quota_class::request,
     handle_describe_share_group_offsets},
    {api_key::alter_share_group_offsets, audited<rules::alter_share_group_offsets>, quota_class::request,
     handle_alter_share_group_offsets},
    {api_key::delete_share_group_offsets, audited<rules::delete_share_group_offsets>, quota_class::request,
     handle_delete_share_group_offsets},
    {api_key::streams_group_topology_description_update, checked<rules::streams_group_topology_description_update>,
     quota_class::request, handle_streams_group_topology_description_update},
    {api_key::unregister_controller, audited<rules::unregister_controller>, quota_class::request,
     handle_unregister_controller},
};

constexpr api_row extension_rows[] = {
    // The topics to authorize follow from the actor's definition.
    {api_key::read_actor, checked_on_lookup, quota_class::fetch, handle_read_actor},
    {api_key::restore_topic, audited<rules::restore_topic>, quota_class::request, handle_restore_topic},
    {api_key::describe_tiers, checked<rules::describe_tiers>, quota_class::request, handle_describe_tiers},
    {api_key::alter_link, audited<rules::alter_link>, quota_class::request, handle_alter_link},
    {api_key::describe_links, checked<rules::describe_links>, quota_class::request, handle_describe_links},
    {api_key::find_schema_registry, allow_all, quota_class::request, handle_find_schema_registry},
    {api_key::refill_replica, audited<rules::refill_replica>, quota_class::request, handle_refill_replica},
};

constexpr std::size_t keys_max = 128;

constexpr auto rows_by_key = [] {
  std::array<const api_row*, keys_max> table{};
  for (const auto& row : api_rows)
    table[static_cast<std::size_t>(row.key)] = &row;
  return table;
}();

} // namespace

std::span<const api_row> dispatch_table() noexcept { return api_rows; }

const api_row* find_api_row(wire::api_key key) noexcept {
  auto index = static_cast<std::size_t>(key);
  if (index < rows_by_key.size())
    return rows_by_key[index];
  const auto* row = std::ranges::find(extension_rows, key, &api_row::key);
  return row == std::end(extension_rows) ? nullptr : row;
}

result<operation_ptr> allow_all(const operation_context& context, const wire::request_header& header, const bytes& body,
                                handler next) {
  return next(context, header, body);
}

} // namespace troupe::kafka
