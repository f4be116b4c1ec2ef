#include "actors/kafka/server/handlers.hpp"

#include <array>
#include <utility>

namespace troupe::kafka {

namespace {

using wire::api_key;

constexpr std::pair<api_key, handler> handlers[] = {
    {api_key::produce, handle_produce},
    {api_key::fetch, handle_fetch},
    {api_key::list_offsets, handle_list_offsets},
    {api_key::metadata, handle_metadata},
    {api_key::offset_commit, handle_offset_commit},
    {api_key::offset_fetch, handle_offset_fetch},
    {api_key::find_coordinator, handle_find_coordinator},
    {api_key::join_group, handle_join_group},
    {api_key::heartbeat, handle_heartbeat},
    {api_key::leave_group, handle_leave_group},
    {api_key::sync_group, handle_sync_group},
    {api_key::describe_groups, handle_describe_groups},
    {api_key::list_groups, handle_list_groups},
    {api_key::api_versions, handle_api_versions},
    {api_key::create_topics, handle_create_topics},
    {api_key::delete_topics, handle_delete_topics},
    {api_key::delete_records, handle_delete_records},
    {api_key::init_producer_id, handle_init_producer_id},
    {api_key::offset_for_leader_epoch, handle_offset_for_leader_epoch},
    {api_key::describe_configs, handle_describe_configs},
    {api_key::alter_configs, handle_alter_configs},
    {api_key::alter_replica_log_dirs, handle_alter_replica_log_dirs},
    {api_key::describe_log_dirs, handle_describe_log_dirs},
    {api_key::create_partitions, handle_create_partitions},
    {api_key::delete_groups, handle_delete_groups},
    {api_key::elect_leaders, handle_elect_leaders},
    {api_key::incremental_alter_configs, handle_incremental_alter_configs},
    {api_key::alter_partition_reassignments, handle_alter_partition_reassignments},
    {api_key::list_partition_reassignments, handle_list_partition_reassignments},
    {api_key::offset_delete, handle_offset_delete},
    {api_key::describe_quorum, handle_describe_quorum},
    {api_key::update_features, handle_update_features},
    {api_key::describe_cluster, handle_describe_cluster},
    {api_key::describe_producers, handle_describe_producers},
    {api_key::unregister_broker, handle_unregister_broker},
    {api_key::list_config_resources, handle_list_config_resources},
    {api_key::describe_topic_partitions, handle_describe_topic_partitions},
    {api_key::add_raft_voter, handle_add_raft_voter},
    {api_key::remove_raft_voter, handle_remove_raft_voter},
};

constexpr std::size_t keys_max = 128;

/// In the place of their keys.
constexpr auto handlers_by_key = [] {
  std::array<handler, keys_max> table{};
  for (auto& [key, handle] : handlers)
    table[static_cast<std::size_t>(key)] = handle;
  return table;
}();

} // namespace

handler find_handler(wire::api_key key) noexcept {
  auto index = static_cast<std::size_t>(key);
  return index < handlers_by_key.size() ? handlers_by_key[index] : nullptr;
}

} // namespace troupe::kafka
