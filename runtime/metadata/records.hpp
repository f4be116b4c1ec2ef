// The records of the metadata log: every change of the cluster's metadata is one or more of these, and
// nothing else. They travel in batches; a batch is applied as a whole or not at all.
//
// Bytes of a batch (numbers little-endian):
//
//   frame   = magic u32 "TMD1" | format u16 | kind u16 | version u64 | count u32 | size u32 | crc u32 |
//   archive kind    = 1: a batch (version 0); 2: a snapshot, the records that make an image of that version
//   archive = Boost.Serialization's binary archive with its header | count x (tag u8, record); `size` bytes
//   crc     = CRC-32C of everything else
//
// The archive's own header refuses machines with other number sizes or byte order; Troupe runs on
// little-endian 64-bit ones. Every record class has a version of its own (records_archive.hpp): an older one
// is read, a newer one refused.
#pragma once

#include "runtime/base/bytes.hpp"
#include "runtime/base/types.hpp"
#include "runtime/metadata/basic_types.hpp"
#include "runtime/metadata/compiled_variant.hpp"
#include "runtime/metadata/link_state.hpp"
#include "runtime/metadata/moves.hpp"
#include "runtime/metadata/restore_hold.hpp"
#include "runtime/metadata/security_types.hpp"
#include "runtime/metadata/sickness.hpp"
#include "runtime/metadata/tier_state.hpp"
#include <troupe/error.hpp>

#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

namespace troupe::metadata {

struct cluster_record {
  std::string cluster_id;
  friend bool operator==(const cluster_record&, const cluster_record&) = default;
};

struct feature_level_record {
  std::string feature;
  std::int16_t level = 0;
  friend bool operator==(const feature_level_record&, const feature_level_record&) = default;
};

struct register_broker_record {
  node_id node;
  broker_incarnation incarnation;
  broker_epoch epoch;
  std::vector<endpoint> endpoints;
  std::optional<std::string> rack;
  bool fenced = true;
  broker_epoch served_epoch = {}; // in which it was last unfenced; 0: not known
  friend bool operator==(const register_broker_record&, const register_broker_record&) = default;
};

struct fence_broker_record {
  node_id node;
  broker_epoch epoch;
  friend bool operator==(const fence_broker_record&, const fence_broker_record&) = default;
};

struct unfence_broker_record {
  node_id node;
  broker_epoch epoch;
  friend bool operator==(const unfence_broker_record&, const unfence_broker_record&) = default;
};

struct topic_record {
  std::string name;
  topic_id id;
  friend bool operator==(const topic_record&, const topic_record&) = default;
};

/// A new partition: the first of a topic is 0, and the next one follows the last.
struct partition_record {
  topic_id topic;
  partition_id partition;
  std::vector<node_id> replicas; // the first one is the preferred leader
  std::vector<node_id> isr;      // in-sync replicas
  node_id leader = no_leader;
  troupe::leader_epoch leader_epoch;
  metadata::partition_epoch partition_epoch;
  std::vector<node_id> elr = {};            // eligible leader replicas (KIP-966): see partition_change.hpp
  std::vector<node_id> last_known_elr = {}; // were eligible until they lost what they had on disk
  std::vector<node_id> adding = {};         // of `replicas`: joined by a reassignment that goes on (KIP-455)
  std::vector<node_id> removing = {};       // of `replicas`: leave when it is done
  friend bool operator==(const partition_record&, const partition_record&) = default;
};

/// The new state of a partition that exists.
struct partition_change_record {
  topic_id topic;
  partition_id partition;
  std::vector<node_id> replicas;
  std::vector<node_id> isr;
  node_id leader = no_leader;
  troupe::leader_epoch leader_epoch;
  metadata::partition_epoch partition_epoch;
  std::vector<node_id> elr = {};            // eligible leader replicas (KIP-966): see partition_change.hpp
  std::vector<node_id> last_known_elr = {}; // were eligible until they lost what they had on disk
  std::vector<node_id> adding = {};         // of `replicas`: joined by a reassignment that goes on (KIP-455)
  std::vector<node_id> removing = {};       // of `replicas`: leave when it is done
  friend bool operator==(const partition_change_record&, const partition_change_record&) = default;
};

struct remove_topic_record {
  topic_id topic;
  friend bool operator==(const remove_topic_record&, const remove_topic_record&) = default;
};

/// Without a value: back to the default.
struct topic_config_record {
  topic_id topic;
  std::string key;
  std::optional<std::string> value;
  friend bool operator==(const topic_config_record&, const topic_config_record&) = default;
};

/// Every producer id below `next` has been given away.
struct producer_ids_record {
  producer_id next;
  friend bool operator==(const producer_ids_record&, const producer_ids_record&) = default;
};

/// An option that is set while brokers run. Without a value: back to what the broker's own configuration
/// says.
struct broker_config_record {
  node_id node;
  std::string key;
  std::optional<std::string> value;
  friend bool operator==(const broker_config_record&, const broker_config_record&) = default;
};

/// Without a value: back to the broker's default. Since metadata.version 8.
struct group_config_record {
  std::string group;
  std::string key;
  std::optional<std::string> value;
  friend bool operator==(const group_config_record&, const group_config_record&) = default;
};

/// The broker is about to stop in good order: it is given no more leaderships.
struct shut_down_broker_record {
  node_id node;
  broker_epoch epoch;
  friend bool operator==(const shut_down_broker_record&, const shut_down_broker_record&) = default;
};

/// The broker is forgotten.
struct unregister_broker_record {
  node_id node;
  broker_epoch epoch;
  friend bool operator==(const unregister_broker_record&, const unregister_broker_record&) = default;
};

/// Of snapshots only: an epoch that was given to a broker which has been forgotten since.
struct broker_epoch_record {
  broker_epoch last;
  friend bool operator==(const broker_epoch_record&, const broker_epoch_record&) = default;
};

/// The broker's disk has no room, or has some again: while it has none, others lead what they can.
struct broker_room_record {
  node_id node;
  broker_epoch epoch;
  bool has_room = true;
  friend bool operator==(const broker_room_record&, const broker_room_record&) = default;
};

/// The whole definition of an actor (actor_definition.hpp); no configs delete it. Since metadata.version 8.
struct actor_record {
  std::string name;
  std::vector<std::pair<std::string, std::string>> configs;
  friend bool operator==(const actor_record&, const actor_record&) = default;
};

/// All configs of a client metrics subscription; none delete it. Since metadata.version 8.
struct client_metrics_record {
  std::string name;
  std::vector<std::pair<std::string, std::string>> configs;
  friend bool operator==(const client_metrics_record&, const client_metrics_record&) = default;
};

/// Of snapshots only: topic::excluded_brokers, which otherwise follows from other records. Since metadata.version 9.
struct excluded_brokers_record {
  topic_id topic;
  std::vector<node_id> brokers;
  friend bool operator==(const excluded_brokers_record&, const excluded_brokers_record&) = default;
};

/// The broker is sick, or healthy again if there is no cause. Since metadata.version 9.
struct broker_sickness_record {
  node_id node;
  broker_epoch epoch;
  sickness what;
  friend bool operator==(const broker_sickness_record&, const broker_sickness_record&) = default;
};

/// Replaces partition::offline. Since metadata.version 9.
struct offline_replicas_record {
  topic_id topic;
  partition_id partition;
  std::vector<node_id> offline;
  friend bool operator==(const offline_replicas_record&, const offline_replicas_record&) = default;
};

/// Sets broker::drained. Since metadata.version 9.
struct broker_drain_record {
  node_id node;
  bool drained = true;
  friend bool operator==(const broker_drain_record&, const broker_drain_record&) = default;
};

/// Sets broker::absent_ms. Since metadata.version 9.
struct broker_absence_record {
  node_id node;
  std::int64_t absent_ms = 0;
  friend bool operator==(const broker_absence_record&, const broker_absence_record&) = default;
};

/// Sets partition::pinned and partition::cause. Since metadata.version 9.
struct partition_placement_record {
  topic_id topic;
  partition_id partition;
  bool pinned = false;
  move_cause cause = move_cause::manual;
  friend bool operator==(const partition_placement_record&, const partition_placement_record&) = default;
};

/// Since metadata.version 9.
struct move_settings_record {
  move_settings settings;
  friend bool operator==(const move_settings_record&, const move_settings_record&) = default;
};

/// Replaces partition::unsynced. Since metadata.version 9.
struct unsynced_replicas_record {
  topic_id topic;
  partition_id partition;
  std::vector<node_id> unsynced;
  friend bool operator==(const unsynced_replicas_record&, const unsynced_replicas_record&) = default;
};

/// Replaces partition::tier. Since metadata.version 9.
struct tier_record {
  topic_id topic;
  partition_id partition;
  tier_state state;
  friend bool operator==(const tier_record&, const tier_record&) = default;
};

/// An entry of metadata_image::retired_topics(), which otherwise follows from remove_topic_record. Without a value, the
/// topic's objects are gone. Since metadata.version 9.
struct retired_topic_record {
  topic_id topic;
  std::optional<bool> deletes_restored;
  friend bool operator==(const retired_topic_record&, const retired_topic_record&) = default;
};

/// Replaces a cluster link, or deletes it. Since metadata.version 9.
struct link_record {
  cluster_link link;
  bool present = true;
  friend bool operator==(const link_record&, const link_record&) = default;
};

/// Replaces topic::mirror. Since metadata.version 9.
struct topic_mirror_record {
  topic_id topic;
  topic_mirror mirror;
  friend bool operator==(const topic_mirror_record&, const topic_mirror_record&) = default;
};

/// Replaces partition::mirror. Since metadata.version 9.
struct mirror_progress_record {
  topic_id topic;
  partition_id partition;
  mirror_progress progress;
  friend bool operator==(const mirror_progress_record&, const mirror_progress_record&) = default;
};

/// Replaces metadata_image::store_writer(). Since metadata.version 10.
struct store_writer_record {
  writer_token token;

  friend bool operator==(const store_writer_record&, const store_writer_record&) = default;
};

/// Sets broker::directory_sickness. Since metadata.version 10.
struct directory_sickness_record {
  node_id node;
  broker_epoch epoch;
  sickness what;
  friend bool operator==(const directory_sickness_record&, const directory_sickness_record&) = default;
};

/// Sets partition::sick. Since metadata.version 10.
struct sick_replicas_record {
  topic_id topic;
  partition_id partition;
  std::vector<node_id> sick;
  friend bool operator==(const sick_replicas_record&, const sick_replicas_record&) = default;
};

/// Sets broker::cordoned. Since metadata.version 10.
struct broker_cordon_record {
  node_id node;
  bool cordoned = true;
  friend bool operator==(const broker_cordon_record&, const broker_cordon_record&) = default;
};

/// Sets partition::move_bytes. Since metadata.version 10.
struct move_size_record {
  topic_id topic;
  partition_id partition;
  std::int64_t size_bytes = 0;
  friend bool operator==(const move_size_record&, const move_size_record&) = default;
};

/// Replaces metadata_image::store_ownership(). Since metadata.version 11.
struct store_ownership_record {
  store_ownership ownership;
  friend bool operator==(const store_ownership_record&, const store_ownership_record&) = default;
};

/// Sets partition::unclean_epoch. Since metadata.version 11.
struct unclean_election_record {
  topic_id topic;
  partition_id partition;
  leader_epoch epoch;
  friend bool operator==(const unclean_election_record&, const unclean_election_record&) = default;
};

/// Adds to metadata_image::deleted_names(), and occurs only in snapshots. Since metadata.version 11.
struct deleted_name_record {
  std::string kind;
  std::string name;
  friend bool operator==(const deleted_name_record&, const deleted_name_record&) = default;
};

/// Sets partition::local_start. Since metadata.version 14.
struct local_start_record {
  topic_id topic;
  partition_id partition;
  offset start;
  friend bool operator==(const local_start_record&, const local_start_record&) = default;
};

/// Replaces an entry of metadata_image::borrowings(), or removes it if it has ended. The partition need not exist.
/// Since metadata.version 15.
struct borrowing_record {
  topic_id topic;
  partition_id partition;
  metadata::borrowing borrowing;
  friend bool operator==(const borrowing_record&, const borrowing_record&) = default;
};

/// Sets borrowing_table::surveyed_era(). Since metadata.version 15.
struct borrowing_survey_record {
  std::uint64_t era = 0;
  friend bool operator==(const borrowing_survey_record&, const borrowing_survey_record&) = default;
};

/// Adds an owner to an entry of metadata_image::declarations(), or removes it. Since metadata.version 16.
struct declaration_record {
  std::string entry;
  std::string owner;
  bool present = true;
  friend bool operator==(const declaration_record&, const declaration_record&) = default;
};

/// Replaces an entry of metadata_image::restore_holds(), or removes it. Since metadata.version 16.
struct restore_hold_record {
  std::string entry;
  std::optional<restore_hold> hold;
  friend bool operator==(const restore_hold_record&, const restore_hold_record&) = default;
};

/// The position in this list is the tag on disk: new ones go to the end, none is ever taken out.
struct record
    : compiled_variant<std::variant<
          cluster_record, feature_level_record, register_broker_record, fence_broker_record, unfence_broker_record,
          topic_record, partition_record, partition_change_record, remove_topic_record, topic_config_record,
          producer_ids_record, broker_config_record, shut_down_broker_record, unregister_broker_record,
          broker_epoch_record, broker_room_record, actor_record, group_config_record, acl_record, credential_record,
          quota_record, client_metrics_record, excluded_brokers_record, broker_sickness_record, offline_replicas_record,
          broker_drain_record, broker_absence_record, partition_placement_record, move_settings_record,
          unsynced_replicas_record, tier_record, retired_topic_record, link_record, topic_mirror_record,
          mirror_progress_record, store_writer_record, directory_sickness_record, sick_replicas_record,
          broker_cordon_record, move_size_record, store_ownership_record, unclean_election_record, deleted_name_record,
          local_start_record, borrowing_record, borrowing_survey_record, declaration_record, restore_hold_record>> {
  using compiled_variant::compiled_variant;
};

/// Never fails for records that controller_core made.
bytes encode(std::span<const record> records);

/// Errors: checksum_mismatch, malformed (no batch, or one that contradicts itself), wrong_format (a newer
/// version wrote it).
result<std::vector<record>> decode(std::string_view batch);

} // namespace troupe::metadata
