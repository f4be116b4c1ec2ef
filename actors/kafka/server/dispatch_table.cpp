#include "actors/kafka/server/dispatch_table.hpp"

#include "actors/kafka/server/handlers.hpp"

#include <array>

namespace troupe::kafka {

namespace {

using wire::api_key;

constexpr api_row api_rows[] = {
    {api_key::produce, allow_all, quota_class::produce, handle_produce},
    {api_key::fetch, allow_all, quota_class::fetch, handle_fetch},
    {api_key::list_offsets, allow_all, quota_class::request, handle_list_offsets},
    {api_key::metadata, allow_all, quota_class::request, handle_metadata},
    {api_key::offset_commit, allow_all, quota_class::request, handle_offset_commit},
    {api_key::offset_fetch, allow_all, quota_class::request, handle_offset_fetch},
    {api_key::find_coordinator, allow_all, quota_class::request, handle_find_coordinator},
    {api_key::join_group, allow_all, quota_class::request, handle_join_group},
    {api_key::heartbeat, allow_all, quota_class::request, handle_heartbeat},
    {api_key::leave_group, allow_all, quota_class::request, handle_leave_group},
    {api_key::sync_group, allow_all, quota_class::request, handle_sync_group},
    {api_key::describe_groups, allow_all, quota_class::request, handle_describe_groups},
    {api_key::list_groups, allow_all, quota_class::request, handle_list_groups},
    {api_key::api_versions, allow_all, quota_class::request, handle_api_versions},
    {api_key::create_topics, allow_all, quota_class::request, handle_create_topics},
    {api_key::delete_topics, allow_all, quota_class::request, handle_delete_topics},
    {api_key::delete_records, allow_all, quota_class::request, handle_delete_records},
    {api_key::init_producer_id, allow_all, quota_class::request, handle_init_producer_id},
    {api_key::offset_for_leader_epoch, allow_all, quota_class::request, handle_offset_for_leader_epoch},
    {api_key::describe_configs, allow_all, quota_class::request, handle_describe_configs},
    {api_key::alter_configs, allow_all, quota_class::request, handle_alter_configs},
    {api_key::alter_replica_log_dirs, allow_all, quota_class::request, handle_alter_replica_log_dirs},
    {api_key::describe_log_dirs, allow_all, quota_class::request, handle_describe_log_dirs},
    {api_key::create_partitions, allow_all, quota_class::request, handle_create_partitions},
    {api_key::delete_groups, allow_all, quota_class::request, handle_delete_groups},
    {api_key::elect_leaders, allow_all, quota_class::request, handle_elect_leaders},
    {api_key::incremental_alter_configs, allow_all, quota_class::request, handle_incremental_alter_configs},
    {api_key::alter_partition_reassignments, allow_all, quota_class::request, handle_alter_partition_reassignments},
    {api_key::list_partition_reassignments, allow_all, quota_class::request, handle_list_partition_reassignments},
    {api_key::offset_delete, allow_all, quota_class::request, handle_offset_delete},
    {api_key::describe_quorum, allow_all, quota_class::request, handle_describe_quorum},
    {api_key::update_features, allow_all, quota_class::request, handle_update_features},
    {api_key::describe_cluster, allow_all, quota_class::request, handle_describe_cluster},
    {api_key::describe_producers, allow_all, quota_class::request, handle_describe_producers},
    {api_key::unregister_broker, allow_all, quota_class::request, handle_unregister_broker},
    {api_key::list_config_resources, allow_all, quota_class::request, handle_list_config_resources},
    {api_key::describe_topic_partitions, allow_all, quota_class::request, handle_describe_topic_partitions},
    {api_key::add_raft_voter, allow_all, quota_class::request, handle_add_raft_voter},
    {api_key::remove_raft_voter, allow_all, quota_class::request, handle_remove_raft_voter},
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
  return index < rows_by_key.size() ? rows_by_key[index] : nullptr;
}

handler find_handler(wire::api_key key) noexcept {
  const auto* row = find_api_row(key);
  return row ? row->handle : nullptr;
}

result<operation_ptr> allow_all(const operation_context& context, const wire::request_header& header, const bytes& body,
                                handler next) {
  return next(context, header, body);
}

} // namespace troupe::kafka
