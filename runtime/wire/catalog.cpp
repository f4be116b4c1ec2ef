#include "runtime/wire/catalog.hpp"

#include <troupe/check.hpp>

#include <algorithm>
#include <array>

namespace troupe::wire {

namespace {

// clang-format off
constexpr std::array api_table{
    //        key                                     name                           min max flexible advertised min
    api_info{api_key::produce,                       "Produce",                     3, 13, 9,  0},
    api_info{api_key::fetch,                         "Fetch",                       4, 18, 12, 4},
    api_info{api_key::list_offsets,                  "ListOffsets",                 1, 11, 6,  1},
    api_info{api_key::metadata,                      "Metadata",                    0, 13, 9,  0},
    api_info{api_key::offset_commit,                 "OffsetCommit",                2, 10, 8,  2},
    api_info{api_key::offset_fetch,                  "OffsetFetch",                 1, 10, 6,  1},
    api_info{api_key::find_coordinator,              "FindCoordinator",             0, 6,  3,  0},
    api_info{api_key::join_group,                    "JoinGroup",                   0, 9,  6,  0},
    api_info{api_key::heartbeat,                     "Heartbeat",                   0, 4,  4,  0},
    api_info{api_key::leave_group,                   "LeaveGroup",                  0, 5,  4,  0},
    api_info{api_key::sync_group,                    "SyncGroup",                   0, 5,  4,  0},
    api_info{api_key::describe_groups,               "DescribeGroups",              0, 6,  5,  0},
    api_info{api_key::list_groups,                   "ListGroups",                  0, 5,  3,  0},
    api_info{api_key::sasl_handshake,                "SaslHandshake",               0, 1,  2,  0},
    api_info{api_key::api_versions,                  "ApiVersions",                 0, 5,  3,  0},
    api_info{api_key::create_topics,                 "CreateTopics",                2, 7,  5,  2},
    api_info{api_key::delete_topics,                 "DeleteTopics",                1, 6,  4,  1},
    api_info{api_key::delete_records,                "DeleteRecords",               0, 2,  2,  0},
    api_info{api_key::init_producer_id,              "InitProducerId",              0, 5,  2,  0},
    api_info{api_key::offset_for_leader_epoch,       "OffsetForLeaderEpoch",        2, 4,  4,  2},
    api_info{api_key::add_partitions_to_txn,         "AddPartitionsToTxn",          0, 5,  3,  0},
    api_info{api_key::add_offsets_to_txn,            "AddOffsetsToTxn",             0, 4,  3,  0},
    api_info{api_key::end_txn,                       "EndTxn",                      0, 5,  3,  0},
    api_info{api_key::write_txn_markers,             "WriteTxnMarkers",             1, 2,  1,  1},
    api_info{api_key::txn_offset_commit,             "TxnOffsetCommit",             0, 6,  3,  0},
    api_info{api_key::describe_acls,                 "DescribeAcls",                1, 3,  2,  1},
    api_info{api_key::create_acls,                   "CreateAcls",                  1, 3,  2,  1},
    api_info{api_key::delete_acls,                   "DeleteAcls",                  1, 3,  2,  1},
    api_info{api_key::describe_configs,              "DescribeConfigs",             1, 4,  4,  1},
    api_info{api_key::alter_configs,                 "AlterConfigs",                0, 2,  2,  0},
    api_info{api_key::alter_replica_log_dirs,        "AlterReplicaLogDirs",         1, 2,  2,  1},
    api_info{api_key::describe_log_dirs,             "DescribeLogDirs",             1, 5,  2,  1},
    api_info{api_key::sasl_authenticate,             "SaslAuthenticate",            0, 2,  2,  0},
    api_info{api_key::create_partitions,             "CreatePartitions",            0, 3,  2,  0},
    api_info{api_key::create_delegation_token,       "CreateDelegationToken",       1, 3,  2,  1},
    api_info{api_key::renew_delegation_token,        "RenewDelegationToken",        1, 2,  2,  1},
    api_info{api_key::expire_delegation_token,       "ExpireDelegationToken",       1, 2,  2,  1},
    api_info{api_key::describe_delegation_token,     "DescribeDelegationToken",     1, 3,  2,  1},
    api_info{api_key::delete_groups,                 "DeleteGroups",                0, 3,  2,  0},
    api_info{api_key::elect_leaders,                 "ElectLeaders",                0, 2,  2,  0},
    api_info{api_key::incremental_alter_configs,     "IncrementalAlterConfigs",     0, 1,  1,  0},
    api_info{api_key::alter_partition_reassignments, "AlterPartitionReassignments", 0, 1,  0,  0},
    api_info{api_key::list_partition_reassignments,  "ListPartitionReassignments",  0, 0,  0,  0},
    api_info{api_key::offset_delete,                 "OffsetDelete",                0, 0,  1,  0},
    api_info{api_key::describe_client_quotas,        "DescribeClientQuotas",        0, 1,  1,  0},
    api_info{api_key::alter_client_quotas,           "AlterClientQuotas",           0, 1,  1,  0},
    api_info{api_key::describe_user_scram_credentials, "DescribeUserScramCredentials", 0, 0,  0,  0},
    api_info{api_key::alter_user_scram_credentials,  "AlterUserScramCredentials",   0, 0,  0,  0},
    api_info{api_key::describe_quorum,               "DescribeQuorum",              0, 2,  0,  0},
    api_info{api_key::update_features,               "UpdateFeatures",              0, 2,  0,  0},
    api_info{api_key::describe_cluster,              "DescribeCluster",             0, 2,  0,  0},
    api_info{api_key::describe_producers,            "DescribeProducers",           0, 0,  0,  0},
    api_info{api_key::unregister_broker,             "UnregisterBroker",            0, 0,  0,  0},
    api_info{api_key::describe_transactions,         "DescribeTransactions",        0, 0,  0,  0},
    api_info{api_key::list_transactions,             "ListTransactions",            0, 2,  0,  0},
    api_info{api_key::consumer_group_heartbeat,      "ConsumerGroupHeartbeat",      0, 1,  0,  0},
    api_info{api_key::consumer_group_describe,       "ConsumerGroupDescribe",       0, 1,  0,  0},
    api_info{api_key::list_config_resources,         "ListConfigResources",         0, 1,  0,  0},
    api_info{api_key::describe_topic_partitions,     "DescribeTopicPartitions",     0, 0,  0,  0},
    api_info{api_key::share_group_heartbeat,         "ShareGroupHeartbeat",         1, 1,  0,  1},
    api_info{api_key::share_group_describe,          "ShareGroupDescribe",          1, 1,  0,  1},
    api_info{api_key::share_fetch,                   "ShareFetch",                  1, 2,  0,  1},
    api_info{api_key::share_acknowledge,             "ShareAcknowledge",            1, 2,  0,  1},
    api_info{api_key::add_raft_voter,                "AddRaftVoter",                0, 1,  0,  0},
    api_info{api_key::remove_raft_voter,             "RemoveRaftVoter",             0, 0,  0,  0},
    api_info{api_key::streams_group_heartbeat,       "StreamsGroupHeartbeat",       0, 1,  0,  0},
    api_info{api_key::streams_group_describe,        "StreamsGroupDescribe",        0, 1,  0,  0},
    api_info{api_key::describe_share_group_offsets,  "DescribeShareGroupOffsets",   0, 1,  0,  0},
    api_info{api_key::alter_share_group_offsets,     "AlterShareGroupOffsets",      0, 0,  0,  0},
    api_info{api_key::delete_share_group_offsets,    "DeleteShareGroupOffsets",     0, 0,  0,  0},
    api_info{api_key::streams_group_topology_description_update, "StreamsGroupTopologyDescriptionUpdate", 0, 0, 0, 0},
    api_info{api_key::unregister_controller,         "UnregisterController",        0, 0,  0,  0},
};

constexpr std::array extension_table{
    api_info{api_key::read_actor,                    "ReadActor",                   0, 0,  0,  0},
    api_info{api_key::restore_topic,                 "RestoreTopic",                0, 0,  0,  0},
    api_info{api_key::describe_tiers,                "DescribeTiers",               0, 0,  0,  0},
    api_info{api_key::alter_link,                    "AlterLink",                   0, 0,  0,  0},
    api_info{api_key::describe_links,                "DescribeLinks",               0, 0,  0,  0},
    api_info{api_key::find_schema_registry,          "FindSchemaRegistry",          0, 0,  0,  0},
    api_info{api_key::refill_replica,                "RefillReplica",               0, 0,  0,  0},
};
// clang-format on

constexpr bool key_before(const api_info& a, const api_info& b) { return a.key < b.key; }

static_assert(std::is_sorted(api_table.begin(), api_table.end(), key_before), "looked up by key");

} // namespace

std::span<const api_info> catalog() noexcept { return api_table; }

std::span<const api_info> extensions() noexcept { return extension_table; }

const api_info* find_api(std::int16_t key) noexcept {
  auto wanted = static_cast<api_key>(key);
  auto table = wanted <= api_table.back().key ? catalog() : extensions();
  auto i = std::ranges::lower_bound(table, wanted, {}, &api_info::key);
  return i != table.end() && i->key == wanted ? &*i : nullptr;
}

const api_info& info(api_key key) noexcept {
  auto* api = find_api(static_cast<std::int16_t>(key));
  CHECK(api != nullptr, "every api_key has its row in the catalog");
  return *api;
}

bool accepts(std::int16_t key, api_version version) noexcept {
  auto* api = find_api(key);
  return api && api->knows(version);
}

bool is_flexible(api_key key, api_version version) noexcept { return version >= info(key).flexible_since; }

api_version request_header_version(api_key key, api_version version) noexcept {
  return is_flexible(key, version) ? 2 : 1;
}

api_version response_header_version(api_key key, api_version version) noexcept {
  return key != api_key::api_versions && is_flexible(key, version) ? 1 : 0;
}

} // namespace troupe::wire
