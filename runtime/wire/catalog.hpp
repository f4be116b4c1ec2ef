// Which APIs there are, and in which versions: the one table behind headers, codecs and the answer to
// ApiVersions.
#pragma once

#include "runtime/wire/field.hpp"

#include <cstdint>
#include <span>
#include <string_view>

namespace troupe::wire {

enum class api_key : std::int16_t {
  produce = 0,
  fetch = 1,
  list_offsets = 2,
  metadata = 3,
  offset_commit = 8,
  offset_fetch = 9,
  find_coordinator = 10,
  join_group = 11,
  heartbeat = 12,
  leave_group = 13,
  sync_group = 14,
  describe_groups = 15,
  list_groups = 16,
  sasl_handshake = 17,
  api_versions = 18,
  create_topics = 19,
  delete_topics = 20,
  delete_records = 21,
  init_producer_id = 22,
  offset_for_leader_epoch = 23,
  add_partitions_to_txn = 24,
  add_offsets_to_txn = 25,
  end_txn = 26,
  write_txn_markers = 27,
  txn_offset_commit = 28,
  describe_acls = 29,
  create_acls = 30,
  delete_acls = 31,
  describe_configs = 32,
  alter_configs = 33,
  alter_replica_log_dirs = 34,
  describe_log_dirs = 35,
  sasl_authenticate = 36,
  create_partitions = 37,
  create_delegation_token = 38,
  renew_delegation_token = 39,
  expire_delegation_token = 40,
  describe_delegation_token = 41,
  delete_groups = 42,
  elect_leaders = 43,
  incremental_alter_configs = 44,
  alter_partition_reassignments = 45,
  list_partition_reassignments = 46,
  offset_delete = 47,
  describe_client_quotas = 48,
  alter_client_quotas = 49,
  describe_user_scram_credentials = 50,
  alter_user_scram_credentials = 51,
  describe_quorum = 55,
  update_features = 57,
  describe_cluster = 60,
  describe_producers = 61,
  unregister_broker = 64,
  describe_transactions = 65,
  list_transactions = 66,
  consumer_group_heartbeat = 68,
  consumer_group_describe = 69,
  list_config_resources = 74,
  describe_topic_partitions = 75,
  share_group_heartbeat = 76,
  share_group_describe = 77,
  share_fetch = 78,
  share_acknowledge = 79,
  add_raft_voter = 80,
  remove_raft_voter = 81,
  streams_group_heartbeat = 88,
  streams_group_describe = 89,
  describe_share_group_offsets = 90,
  alter_share_group_offsets = 91,
  delete_share_group_offsets = 92,
  streams_group_topology_description_update = 93,
  unregister_controller = 94,
  // Troupe's own
  read_actor = 16000,
  restore_topic = 16001,
  describe_tiers = 16002,
  alter_link = 16003,
  describe_links = 16004,
  find_schema_registry = 16005,
  refill_replica = 16006,
};

struct api_info {
  api_key key;
  std::string_view name; // Kafka's: "ListOffsets"
  /// The versions that the codec knows. A node accepts exactly these.
  api_version min;
  api_version max;
  /// The first version with compact lengths and tagged fields.
  api_version flexible_since;
  /// What ApiVersions says is the lowest: may be below `min` where clients draw conclusions from it
  /// (KAFKA-18659).
  api_version advertised_min;

  constexpr bool knows(api_version version) const noexcept { return min <= version && version <= max; }
};

/// Every API of Kafka, in the order of the keys.
std::span<const api_info> catalog() noexcept;
/// Troupe's own APIs. Clients ignore keys that they do not know.
std::span<const api_info> extensions() noexcept;

/// The entry for the number of an API as it stands in a request; nullptr when there is none.
const api_info* find_api(std::int16_t key) noexcept;
const api_info& info(api_key key) noexcept;

/// Whether a node answers this version. An ApiVersions request that it does not accept is still answered:
/// with UNSUPPORTED_VERSION in a body of version 0 (KIP-511). All others close the connection.
bool accepts(std::int16_t key, api_version version) noexcept;

/// Whether lengths are compact and tagged fields follow. Also right for versions that are not known yet.
bool is_flexible(api_key key, api_version version) noexcept;

/// 1, or 2 when flexible.
api_version request_header_version(api_key key, api_version version) noexcept;
/// 0, or 1 when flexible; always 0 for ApiVersions, so that a client can read the refusal of a version.
api_version response_header_version(api_key key, api_version version) noexcept;

} // namespace troupe::wire
